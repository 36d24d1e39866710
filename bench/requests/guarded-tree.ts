/** A transaction as `apply` sends it: up to three levels of nesting, and a guard for each key. */

import type { Key } from '../../src/base/key.ts'
import {
  Compare_CompareTarget as CompareTarget,
  type RequestOpInput,
  type TxnRequestInput,
} from '../../src/codec/generated/etcdserverpb.ts'

/** Three levels of this width fit the default of --max-txn-ops. */
const WIDTH = 42

/** Puts the value, or deletes the keys if there is none. Each must still have `modRevision`. */
export function guardedTree(
  keys: readonly string[],
  modRevision: number,
  value?: Uint8Array,
): TxnRequestInput {
  let level = keys.map((key) => nested(guarded(key as Key, modRevision, value)))
  while (level.length > WIDTH) {
    const children = level
    level = Array.from({ length: Math.ceil(children.length / WIDTH) }, (_, i) =>
      nested({ success: children.slice(i * WIDTH, (i + 1) * WIDTH) }),
    )
  }
  return { success: level }
}

function guarded(key: Key, modRevision: number, value?: Uint8Array): TxnRequestInput {
  const request: RequestOpInput['request'] =
    value === undefined
      ? { case: 'requestDeleteRange', value: { key } }
      : { case: 'requestPut', value: { key, value } }
  const targetUnion = { case: 'modRevision', value: modRevision } as const
  return { compare: [{ key, target: CompareTarget.MOD, targetUnion }], success: [{ request }] }
}

function nested(value: TxnRequestInput): RequestOpInput {
  return { request: { case: 'requestTxn', value } }
}
