/**
 * Encodes generated fields as protobuf and JSON. Unlike a client, it also writes zeros and bad
 * text.
 */

import protobuf from 'protobufjs'
import type { Fields, Live, Long, Value } from './arbitrary-calls.ts'

export type Resolve = (live: Live) => bigint

export function asProtobuf(type: protobuf.Type, fields: Fields, resolve: Resolve): Buffer {
  const writer = protobuf.Writer.create()
  for (const [name, value] of fields) {
    const { id, resolvedType } = type.fields[name]!
    const plain =
      resolvedType instanceof protobuf.Type
        ? asProtobuf(resolvedType, value as Fields, resolve)
        : scalarOf(value, resolve)
    if (Buffer.isBuffer(plain)) writer.uint32(id * 8 + 2).bytes(plain)
    else writer.uint32(id * 8).uint64(BigInt.asUintN(64, BigInt(plain)).toString())
  }
  return Buffer.from(writer.finish())
}

/** One character for each byte. */
export function asJson(type: protobuf.Type, fields: Fields, resolve: Resolve): string {
  const members = type.fieldsArray.flatMap((field) => {
    const texts = fields.flatMap(([name, value]) =>
      name === field.name ? [jsonOf(field, value, resolve)] : [],
    )
    if (texts.length === 0) return []
    return `"${field.name}":${field.repeated ? `[${texts.join()}]` : texts[0]}`
  })
  return `{${members.join()}}`
}

function jsonOf({ type, resolvedType }: protobuf.Field, value: Value, resolve: Resolve): string {
  if (resolvedType instanceof protobuf.Type) return asJson(resolvedType, value as Fields, resolve)
  const plain = scalarOf(value, resolve)
  if (Buffer.isBuffer(plain)) {
    const text = JSON.stringify(plain.toString(type === 'bytes' ? 'base64' : 'latin1'))
    return text.replaceAll('\xed\xa0\x80', '\\ud800')
  }
  if (typeof plain === 'boolean') return String(plain)
  const name = resolvedType?.valuesById[Number(plain)]
  if (name !== undefined) return `"${name}"`
  // Clients write 64-bit numbers both ways.
  return resolvedType === null && plain % 2n === 0n ? `"${plain}"` : String(plain)
}

function scalarOf(value: Value, resolve: Resolve): bigint | boolean | Buffer {
  if (typeof value === 'string') return Buffer.from(value, 'latin1')
  if (typeof value !== 'object') return value
  if ('live' in value) return resolve(value)
  const { start, length } = value as Long
  return Buffer.from(`${start.padEnd(length - 2, 'x')}:1`, 'latin1')
}
