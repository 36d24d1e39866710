/** `quorate del KEY [RANGE_END]`. */

import {
  decodeDeleteRangeResponse,
  encodeDeleteRangeRequest,
  KVService,
} from '../codec/etcdserverpb.ts'
import { clientCommand, rangeOf, runClientCommand, type RangeFlags } from './client-command.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { jsonAnswer, outputOption, pairLines, print } from './output.ts'

interface Flags extends RangeFlags {
  readonly prevKv?: boolean
  readonly writeOut: string
}

export function runDel(words: readonly string[]): Promise<number> {
  const command = clientCommand('del', 'Deletes a key, or a range, and prints how many there were.')
    .argument('<key>')
    .argument('[range_end]', 'the first key behind the range')
    .option('--prefix', 'all keys that begin with this one')
    .option('--from-key', 'this key and all behind it')
    .option('--prev-kv', 'print what was deleted')
    .addOption(outputOption('simple', 'json'))
  return runClientCommand(command, words, async (options, args) => {
    const flags = command.opts<Flags>()
    const request = encodeDeleteRangeRequest({ ...rangeOf(args, flags), prevKv: flags.prevKv })
    const { path } = KVService.deleteRange
    const answer = await new EtcdClient(options).call(path, request)
    if (flags.writeOut === 'json') print([jsonAnswer(path, answer)])
    else {
      const { deleted, prevKvs } = decodeDeleteRangeResponse(answer)
      print([String(deleted), ...prevKvs.flatMap(pairLines)])
    }
    return 0
  })
}
