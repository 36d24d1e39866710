/** Runs a script of calls against a new server, with `quorate` or with etcdctl as the client. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { cleanEnvironment } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { LAUNCHER_SETTINGS } from '../../support/processes/launcher-settings.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { until } from '../../support/until.ts'
import { runInProcess } from '../in-process.ts'

export interface Call {
  /** Shell syntax. $E is the endpoint, $D a temporary folder, and $M the member added last. */
  readonly run: string
  readonly stdin?: string | Buffer
  readonly env?: Readonly<Record<string, string>>
  /** Matches the output that differs between any two runs, such as durations. */
  readonly mask?: RegExp
  /** Members are listed by ID, and a new member's ID is random. */
  readonly isUnordered?: boolean
  /** The command keeps running: it gets SIGTERM when its output matches. */
  readonly until?: RegExp
}

/** Prepares the server through its HTTP gateway. */
export interface Setup {
  readonly post: string
  readonly body: object
}

export type Step = string | Call | Setup
/** A call, then "ok" or "failed", then its standard output with one character for each byte. */
export type Outcome = [call: string, status: string, stdout: string]

export const QUORATE = [
  process.execPath,
  join(import.meta.dirname, '../../../dist/server/index.js'),
]
/**
 * Only advertised. It is the same in every run, so the member's ID and the cluster's ID are too.
 */
const PEER_URL = 'http://127.0.0.1:2380'
/** These calls need a shell or a process of their own. */
const NEEDS_PROCESS = /\$'|^(lock|watch) .*-- |^lock \S+ \w/

export async function runScript(
  steps: readonly Step[],
  server: readonly string[],
  etcdctl?: string,
): Promise<Outcome[]> {
  const folder = mkdtempSync(join(tmpdir(), 'script-'))
  const snapshot = readFileSync(join(import.meta.dirname, 'testdata/snapshot.db.gz'))
  writeFileSync(join(folder, 'etcd.db'), gunzipSync(snapshot))
  const [port, peerPort] = [await freePort(), await freePort()]
  const url = `http://127.0.0.1:${port}`
  const [program = '', ...args] = server
  const flags = [
    ...[`--data-dir=${folder}/data`, '--name=one', '--bcrypt-cost=4', '--unsafe-no-fsync'],
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
    ...[`--listen-peer-urls=http://127.0.0.1:${peerPort}`, `--initial-cluster=one=${PEER_URL}`],
    `--initial-advertise-peer-urls=${PEER_URL}`,
  ]
  const spawning = { env: cleanEnvironment(LAUNCHER_SETTINGS), stdio: 'ignore' } as const
  const child = spawn(program, [...args, ...flags], spawning)
  const post = async (path: string, body: object) => {
    const response = await fetch(`${url}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    })
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
    return (await response.json()) as { members?: { ID: string; name?: string }[] }
  }
  try {
    await until('the server serves', () => post('kv/range', { key: 'AA==' }).catch(() => undefined))
    const outcomes: Outcome[] = []
    let member = 0n
    for (const step of steps) {
      const call = typeof step === 'string' ? { run: step } : step
      if ('post' in call) {
        await post(call.post, call.body)
        continue
      }
      const run = call.run
        .replaceAll(/\$E\b/g, url)
        .replaceAll('$D', folder)
        .replaceAll('$M', member.toString(16))
      const env = { ...(!run.includes('--endpoints') && { ETCDCTL_ENDPOINTS: url }), ...call.env }
      const { code, stdout } = await runCall({ ...call, run, env }, etcdctl)
      if (run.startsWith('member add') && code === 0) {
        const { members = [] } = await post('cluster/member/list', {})
        member = BigInt(members.find(({ name }) => name === undefined)?.ID ?? 0)
      }
      let text = stdout.toString('latin1').replaceAll(folder, '$D').replaceAll(`:${port}`, ':PORT#')
      if (member > 0n)
        text = text.replaceAll(new RegExp(` *(${member}|${member.toString(16)})`, 'g'), ' $M')
      if (call.mask) text = text.replaceAll(new RegExp(call.mask, 'gm'), '#')
      if (call.isUnordered)
        text = text
          .split(/[,"\n[\]]/)
          .sort()
          .join('|')
      outcomes.push([labelOf(call), code === 0 ? 'ok' : 'failed', text])
    }
    return outcomes
  } finally {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    rmSync(folder, { recursive: true })
  }
}

function labelOf({ run, stdin, env = {} }: Call): string {
  const input = stdin === undefined ? [] : ['<', JSON.stringify(String(stdin))]
  return [...Object.entries(env).map((pair) => pair.join('=')), run, ...input].join(' ')
}

async function runCall(
  call: Call,
  etcdctl: string | undefined,
): Promise<{ code: number | null | undefined; stdout: Buffer }> {
  const { run, stdin = '', env, until: last } = call
  if (etcdctl === undefined && last === undefined && !NEEDS_PROCESS.test(run)) {
    const words = [...run.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word)
    return runInProcess(words, stdin, env)
  }
  const isOffline = /^snapshot (status|restore)/.test(run)
  const client =
    etcdctl === undefined ? QUORATE : [isOffline ? join(dirname(etcdctl), 'etcdutl') : etcdctl]
  // Without --norc, bash reads the developer's .bashrc, because its input is a socket.
  const child = spawn('bash', ['--norc', '-c', `exec "$@" ${run}`, 'bash', ...client], {
    env: cleanEnvironment(env),
    stdio: ['pipe', 'pipe', 'ignore'],
    timeout: PATIENCE_MS,
    killSignal: 'SIGKILL',
  })
  child.stdin.on('error', () => undefined)[last === undefined ? 'end' : 'write'](stdin)
  let stdout = Buffer.alloc(0)
  child.stdout.on('data', (chunk: Buffer) => {
    stdout = Buffer.concat([stdout, chunk])
    if (!child.killed && last?.test(stdout.toString('latin1'))) child.kill('SIGTERM')
  })
  const [code, signal] = await once(child, 'close')
  if (signal === 'SIGKILL') throw new Error(`${run} hangs after ${JSON.stringify(String(stdout))}`)
  return { code, stdout }
}
