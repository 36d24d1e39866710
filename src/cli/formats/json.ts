/** `-w json`. etcdctl prints its Go structs, which differ from the JSON of the HTTP gateway. */

import { isList, isMessage, type DecodedMessage, type Value } from './message.ts'

/** Go escapes these, so that the text is safe inside HTML. */
const UNSAFE = /[<>&\u2028\u2029]/g

type Shape = (response: DecodedMessage) => Value

/** The responses that etcdctl does not print as their protobuf message. */
const SHAPES: Readonly<Record<string, Shape>> = {
  TxnResponse: (response) => {
    const responses = listOf(response['responses']).map((one) => ({ Response: one }))
    return withoutZeros({ ...response, responses })
  },
  WatchResponse: (response) => ({
    Header: inline(response['header']),
    Events: isZero(response['events']) ? null : withoutZeros(response['events']),
    CompactRevision: response['compact_revision'],
    Canceled: response['canceled'],
    Created: response['created'],
    CancelReason: response['cancel_reason'],
  }),
  LeaseGrantResponse: ({ header, ID, TTL, error }) => ({
    ...inline(header),
    ID,
    TTL,
    Error: error,
  }),
  LeaseKeepAliveResponse: ({ header, ID, TTL }) => ({ ...inline(header), ID, TTL }),
  LeaseTimeToLiveResponse: ({ header, ID, TTL, grantedTTL, keys }) => ({
    ...inline(header),
    id: ID,
    ttl: TTL,
    'granted-ttl': grantedTTL,
    keys: isZero(keys) ? null : keys,
  }),
  LeaseLeasesResponse: ({ header, leases }) => ({
    ...inline(header),
    leases: listOf(leases).map(({ ID }) => ({ id: ID })),
  }),
}

export function responseJson(type: string, response: DecodedMessage, isHex: boolean): Value {
  const shape = SHAPES[type]
  if (shape !== undefined) return shape(response)
  return withoutZeros(response, isHex && type.startsWith('Member'))
}

/** Drops zero and empty fields, as Go's `omitempty` does. */
export function withoutZeros(value: Value, hasHexIds = false): Value {
  if (isList(value)) return value.map((item) => withoutZeros(item, hasHexIds))
  if (!isMessage(value)) return value
  const kept: Record<string, Value> = {}
  for (const name in value) {
    const field = value[name]
    if (isZero(field)) continue
    const isHexId = hasHexIds && typeof field === 'bigint' && /^ID$|_id$/.test(name)
    kept[name] = isHexId ? field.toString(16) : withoutZeros(field, hasHexIds)
  }
  return kept
}

/** Writes 64-bit integers as exact numbers, and bytes in base64. */
export function jsonText(value: Value): string {
  if (typeof value === 'bigint') return String(value)
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('base64')}"`
  if (isList(value)) return `[${value.map(jsonText).join(',')}]`
  if (isMessage(value)) {
    const fields: string[] = []
    for (const name in value)
      if (value[name] !== undefined) fields.push(`"${name}":${jsonText(value[name])}`)
    return `{${fields.join(',')}}`
  }
  return JSON.stringify(value).replaceAll(UNSAFE, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}

function isZero(value: Value): boolean {
  return isList(value) || value instanceof Uint8Array ? value.length === 0 : !value
}

function inline(header: Value): DecodedMessage {
  return withoutZeros(header ?? {}) as DecodedMessage
}

function listOf(value: Value): readonly DecodedMessage[] {
  return value as readonly DecodedMessage[]
}
