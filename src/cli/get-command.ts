/** `quorate get KEY [RANGE_END]`. */

import { Option } from 'commander'
import {
  decodeRangeResponse,
  encodeRangeRequest,
  KVService,
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
} from '../codec/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/mvccpb.ts'
import {
  clientCommand,
  parseInt64,
  rangeOf,
  runClientCommand,
  type RangeFlags,
} from './client-command.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { jsonAnswer, outputOption, pairLines, print, type Line } from './output.ts'

interface Flags extends RangeFlags {
  readonly limit: number
  readonly rev: number
  readonly order?: keyof typeof ORDERS
  readonly sortBy?: keyof typeof TARGETS
  readonly consistency: string
  readonly keysOnly?: boolean
  readonly countOnly?: boolean
  readonly printValueOnly?: boolean
  readonly writeOut: string
}

const ORDERS = { ASCEND: Order.ASCEND, DESCEND: Order.DESCEND }
const TARGETS = {
  CREATE: Target.CREATE,
  KEY: Target.KEY,
  MODIFY: Target.MOD,
  VALUE: Target.VALUE,
  VERSION: Target.VERSION,
}

export function runGet(words: readonly string[]): Promise<number> {
  const command = clientCommand('get', 'Prints a key and its value, or those of a range.')
    .argument('<key>')
    .argument('[range_end]', 'the first key behind the range')
    .option('--prefix', 'all keys that begin with this one')
    .option('--from-key', 'this key and all behind it')
    .option('--limit <count>', 'most keys; 0 is all', parseInt64, 0)
    .option('--rev <revision>', 'as it was then; 0 is now', parseInt64, 0)
    .addOption(new Option('--order <order>').choices(Object.keys(ORDERS)))
    .addOption(new Option('--sort-by <what>').choices(Object.keys(TARGETS)))
    .addOption(
      new Option('--consistency <level>', 'l: the latest; s: what this member has')
        .choices(['l', 's'])
        .default('l'),
    )
    .option('--keys-only', 'no values')
    .option('--count-only', 'how many there are')
    .option('--print-value-only', 'no keys')
    .addOption(outputOption('simple', 'json'))
  return runClientCommand(command, words, async (options, args) => {
    const flags = command.opts<Flags>()
    const answer = await new EtcdClient(options).call(KVService.range.path, requestOf(args, flags))
    print(
      flags.writeOut === 'json' ? [jsonAnswer(KVService.range.path, answer)] : lines(answer, flags),
    )
    return 0
  })
}

function requestOf(words: readonly string[], flags: Flags): Uint8Array {
  return encodeRangeRequest({
    ...rangeOf(words, flags),
    limit: flags.limit,
    revision: flags.rev,
    sortOrder: flags.order === undefined ? Order.NONE : ORDERS[flags.order],
    sortTarget: flags.sortBy === undefined ? Target.KEY : TARGETS[flags.sortBy],
    serializable: flags.consistency === 's',
    keysOnly: flags.keysOnly,
    countOnly: flags.countOnly,
  })
}

function lines(answer: Uint8Array, flags: Flags): Line[] {
  const { kvs, count } = decodeRangeResponse(answer)
  if (flags.countOnly === true) return [String(count)]
  if (flags.printValueOnly !== true) return kvs.flatMap(pairLines)
  return kvs.map((record) => decodeKeyValue(record).value)
}
