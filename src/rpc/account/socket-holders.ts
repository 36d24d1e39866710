/** Finds the holder of a connection from its socket, in every protocol. */

import { AccountClient, Holder } from './holder.ts'
import { MemoryLedger } from './ledger.ts'

/** It is a property, because node:http2 shows only a proxy of its socket. */
const HOLDER = Symbol('holder')

interface HeldSocket {
  [HOLDER]?: Holder
}

export function setHolder(socket: object, holder: Holder): void {
  ;(socket as HeldSocket)[HOLDER] = holder
}

export function holderOf(socket: object): Holder {
  return ((socket as HeldSocket)[HOLDER] ??= unlimitedHolder())
}

export function unlimitedLedger(): MemoryLedger {
  return new MemoryLedger({ limitBytes: Number.MAX_SAFE_INTEGER, workBytes: Infinity })
}

/** For callers outside the account, such as monitors and the member's own jobs. */
export function unlimitedHolder(): Holder {
  return new Holder(unlimitedLedger(), new AccountClient())
}
