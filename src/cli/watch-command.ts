/** `quorate watch KEY [RANGE_END]`: prints changes until it is ended. */

import { WatchService } from '../codec/etcdserverpb.ts'
import { Event_EventType, type Event } from '../codec/mvccpb.ts'
import {
  clientCommand,
  parseInt64,
  rangeOf,
  runClientCommand,
  type RangeFlags,
} from './client-command.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { watchAndResume } from '../client/watch.ts'
import { reportBreak } from './watch-break.ts'
import { jsonAnswer, outputOption, pairLines, print, type Line } from './output.ts'

interface Flags extends RangeFlags {
  readonly rev: number
  readonly prevKv?: boolean
  readonly progressNotify?: boolean
  readonly writeOut: string
}

export function runWatch(words: readonly string[]): Promise<number> {
  const command = clientCommand(
    'watch',
    'Prints the changes of a key, or of a range, as they come.',
  )
    .argument('<key>')
    .argument('[range_end]', 'the first key behind the range')
    .option('--prefix', 'all keys that begin with this one')
    .option('--from-key', 'this key and all behind it')
    .option('--rev <revision>', 'begin with this one; 0 is the next', parseInt64, 0)
    .option('--prev-kv', 'print what stood there before')
    .option('--progress-notify', 'tell from time to time how far it is')
    .addOption(outputOption('simple', 'json'))
  return runClientCommand(command, words, async (options, args) => {
    const flags = command.opts<Flags>()
    const { prevKv, progressNotify, rev: startRevision } = flags
    const create = { ...rangeOf(args, flags), startRevision, prevKv, progressNotify }
    const { path } = WatchService.watch
    const answers = watchAndResume(new EtcdClient(options), [create], reportBreak)
    for await (const { response, encoded } of answers) {
      const { created, canceled, events, header } = response
      if (canceled) throw new Error(`the watch was cancelled: ${reasonOf(response)}`)
      if (created) continue
      if (flags.writeOut === 'json') print([jsonAnswer(path, encoded)])
      else if (events.length === 0) print([`progress notify: ${header?.revision ?? 0}`])
      else print(events.flatMap(eventLines))
    }
    throw new Error('the server has ended the watch')
  })
}

function reasonOf(response: { cancelReason: string; compactRevision: number }): string {
  if (response.compactRevision === 0) return response.cancelReason
  return `the history before revision ${response.compactRevision} is compacted`
}

function eventLines({ type, kv, prevKv }: Event): Line[] {
  const pairs = [prevKv, kv].flatMap((record) => (record === undefined ? [] : pairLines(record)))
  return [type === Event_EventType.DELETE ? 'DELETE' : 'PUT', ...pairs]
}
