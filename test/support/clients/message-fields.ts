/** Looks up a field of a decoded message by its name in etcd's `.proto` file. */

import type protobuf from 'protobufjs'

/** Names that are not simply the camelCase form. */
const NAMES: Readonly<Record<string, string>> = {
  ID: 'id',
  TTL: 'ttl',
  remaining_TTL: 'remainingTtl',
  grantedTTL: 'grantedTtl',
  memberID: 'memberId',
  targetID: 'targetId',
  peerURLs: 'peerUrls',
  clientURLs: 'clientUrls',
}

/** Returns undefined if another field of the same `oneof` is set. */
export function fieldValue(
  field: protobuf.Field,
  message: Readonly<Record<string, unknown>>,
): unknown {
  if (field.partOf === null) return message[memberName(field.name)]
  const union = message[memberName(field.partOf.name)] as
    | { readonly case: string; readonly value: unknown }
    | undefined
  return union?.case === memberName(field.name) ? union.value : undefined
}

function memberName(field: string): string {
  return NAMES[field] ?? field.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase())
}
