/** `quorate put KEY VALUE`. */

import { buffer } from 'node:stream/consumers'
import { InvalidArgumentError } from 'commander'
import { keyFromText } from '../base/key.ts'
import { decodePutResponse, encodePutRequest, KVService } from '../codec/etcdserverpb.ts'
import { clientCommand, runClientCommand } from './client-command.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { jsonAnswer, outputOption, pairLines, print } from './output.ts'

interface Flags {
  readonly lease?: bigint
  readonly prevKv?: boolean
  readonly ignoreValue?: boolean
  readonly ignoreLease?: boolean
  readonly writeOut: string
}

export function runPut(words: readonly string[]): Promise<number> {
  const command = clientCommand('put', 'Writes a key.')
    .argument('<key>')
    .argument('[value]', 'standard input without one; behind -- it may begin with a dash')
    .option('--lease <id>', 'lease to attach, in hexadecimal', parseLease)
    .option('--prev-kv', 'print what stood there before')
    .option('--ignore-value', 'keep the value, and change the lease alone')
    .option('--ignore-lease', 'keep the lease, and change the value alone')
    .addOption(outputOption('simple', 'json'))
  return runClientCommand(command, words, async (options, [key = '', value]) => {
    const { writeOut, ...flags } = command.opts<Flags>()
    const bytes = flags.ignoreValue === true ? undefined : await valueOf(value)
    const request = encodePutRequest({ key: keyFromText(key), value: bytes, ...flags })
    const answer = await new EtcdClient(options).call(KVService.put.path, request)
    if (writeOut === 'json') print([jsonAnswer(KVService.put.path, answer)])
    else {
      const { prevKv } = decodePutResponse(answer)
      print(['OK', ...(prevKv === undefined ? [] : pairLines(prevKv))])
    }
    return 0
  })
}

function parseLease(text: string): bigint {
  const [, sign, digits] = /^([+-]?)0*([0-9a-f]{1,16})$/i.exec(text) ?? []
  if (digits !== undefined) return BigInt(`0x${digits}`) * (sign === '-' ? -1n : 1n)
  throw new InvalidArgumentError('It is not the hexadecimal number that a lease has.')
}

async function valueOf(word: string | undefined): Promise<Uint8Array> {
  return word === undefined ? buffer(process.stdin) : Buffer.from(word)
}
