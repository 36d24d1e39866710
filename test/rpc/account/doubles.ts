/** Parts of the client account whose free memory a test decides. */

import { AccountClient, Holder } from '../../../src/rpc/account/holder.ts'
import { MemoryLedger, type FreeMemory, type MemoryGauge } from '../../../src/rpc/account/ledger.ts'
import { ResponsePool } from '../../../src/rpc/account/response-pool.ts'
import { unlimitedLedger } from '../../../src/rpc/account/socket-holders.ts'
import { recordingLogger } from '../../server/support/doubles.ts'

export class FakeGauge implements MemoryGauge {
  bytes: number
  /** The bytes that the next collection frees. */
  garbageBytes = 0
  collections = 0

  constructor(bytes: number) {
    this.bytes = bytes
  }

  read(): FreeMemory {
    return { forClients: this.bytes, forKeys: this.bytes }
  }

  async collect(): Promise<void> {
    this.collections++
    this.bytes += this.garbageBytes
    this.garbageBytes = 0
  }
}

/** Returns a ledger that always has `spareBytes` for more work. */
export function ledgerWith(spareBytes: number): MemoryLedger {
  return new MemoryLedger({ limitBytes: 0, workBytes: Infinity }, new FakeGauge(spareBytes))
}

/** Returns the only connection of a new client. */
export function holderIn(ledger: MemoryLedger): Holder {
  return new Holder(ledger, new AccountClient())
}

/** Returns a pool that limits only the unread responses of each connection. */
export function readAheadPool(readAheadBytes: number): ResponsePool {
  const limits = { longestResponseBytes: Infinity, readAheadBytes }
  return new ResponsePool(unlimitedLedger(), limits, recordingLogger())
}
