/** `quorate status`: version, size and place in the cluster of each server. */

import {
  decodeStatusResponse,
  encodeStatusRequest,
  MaintenanceService,
} from '../codec/etcdserverpb.ts'
import { clientCommand, runClientCommand, withHint } from './client-command.ts'
import { askEach } from '../client/endpoints.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { shortId } from '../server/short-id.ts'
import { jsonAnswer, outputOption, print, sizeText } from './output.ts'

interface Flags {
  readonly cluster?: boolean
  readonly writeOut: string
}

const HEADINGS = [
  ...['ENDPOINT', 'ID', 'VERSION', 'DB SIZE', 'IS LEADER', 'IS LEARNER', 'RAFT TERM'],
  ...['RAFT INDEX', 'RAFT APPLIED INDEX', 'ERRORS'],
]

export function runStatus(words: readonly string[]): Promise<number> {
  const command = clientCommand('status', 'Prints version, size and role of each server.')
    .option('--cluster', 'ask all members of the cluster')
    .addOption(outputOption('simple', 'table', 'json'))
  return runClientCommand(command, words, async (options) => {
    const { cluster, writeOut } = command.opts<Flags>()
    const { path } = MaintenanceService.status
    const asked = await askEach(options, cluster === true, (endpoint) =>
      new EtcdClient({ ...options, endpoints: [endpoint] }).call(path, encodeStatusRequest({})),
    )
    const answers = asked.flatMap((one) => (one.ok ? [one] : []))
    const rows = answers.map(({ endpoint, answer }) => rowOf(endpoint, answer))
    if (writeOut === 'json') {
      const items = answers.map(
        ({ endpoint, answer }) =>
          `{"Endpoint":${JSON.stringify(endpoint)},"Status":${jsonAnswer(path, answer)}}`,
      )
      print([`[${items.join(',')}]`])
    } else
      print(writeOut === 'table' ? tableOf([HEADINGS, ...rows]) : rows.map((row) => row.join(', ')))
    for (const one of asked) {
      if (one.ok) continue
      const reason = withHint(one.reason, command)
      process.stderr.write(`Failed to get the status of ${one.endpoint}: ${reason}\n`)
    }
    return answers.length === asked.length ? 0 : 1
  })
}

function rowOf(endpoint: string, answer: Uint8Array): string[] {
  const status = decodeStatusResponse(answer)
  const memberId = status.header?.memberId ?? ''
  return [
    endpoint,
    shortId(memberId),
    status.version,
    sizeText(status.dbSize),
    String(memberId === status.leader),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join('; '),
  ]
}

function tableOf(rows: readonly string[][]): string[] {
  const widths = HEADINGS.map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)))
  const border = `+${widths.map((width) => '-'.repeat(width + 2)).join('+')}+`
  const lines = rows.map(
    (row) => `|${row.map((cell, i) => ` ${cell.padStart(widths[i] ?? 0)} `).join('|')}|`,
  )
  return [border, lines[0] ?? '', border, ...lines.slice(1), border]
}
