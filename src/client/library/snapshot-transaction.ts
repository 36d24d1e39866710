/** One attempt of `transact`: reads at one revision, and writes that wait for the commit. */

import type { AnyKey } from '../transport/cluster-address.ts'
import { hasClientCode } from './failures.ts'
import { asText } from './key-text.ts'
import { firstKeyOf, leaseIdOf, LeaseReference, valueBytes } from './messages.ts'
import { checked, refusingExtras } from './option-check.ts'
import type { Requests } from './requests.ts'
import type { PutOptions, StoredKey, Transaction, TransactionScope, TxnStep } from './types.ts'

export class SnapshotTransaction {
  /** They need no `this`, so the work may destructure them. */
  readonly calls = refusingExtras<TransactionScope<AnyKey>>({
    get: async (key, options?: never) => this.#get(asText(key), options),
    put: (key, value, options) => this.#put(asText(key), value, options),
    delete: (key, options?: never) => this.#delete(asText(key), options),
  })
  /** A compaction has removed the revision of the reads. */
  isOutdated = false
  readonly #requests: Requests
  readonly #signal: AbortSignal | undefined
  readonly #reads = new Map<string, Promise<StoredKey | undefined>>()
  readonly #writes = new Map<string, TxnStep>()
  /** The first read chooses it. */
  #revision: Promise<number> | undefined
  #isOver = false

  constructor(requests: Requests, signal: AbortSignal | undefined) {
    this.#requests = requests
    this.#signal = signal
  }

  async #get(key: string, options?: never): ReturnType<TransactionScope['get']> {
    refuseOptions('get', options)
    this.#throwIfOver()
    const write = this.#writes.get(key)
    if (write === undefined) {
      if (!this.#reads.has(key)) this.#reads.set(key, this.#read(key))
      return this.#reads.get(key)
    }
    if (!('put' in write)) return undefined
    const bytes = Buffer.from(write.value)
    return { value: bytes.toString(), bytes, ...(write.lease && { lease: write.lease }) }
  }

  #put(key: string, value: string | Uint8Array, options: Pick<PutOptions, 'lease'> = {}): void {
    const id = leaseIdOf(checked(options, ['lease']).lease)
    const lease = id === undefined ? undefined : new LeaseReference(id)
    this.#write(key, { put: key, value: Buffer.from(valueBytes(value)), lease })
  }

  #delete(key: string, options?: never): void {
    refuseOptions('delete', options)
    this.#write(key, { delete: key })
  }

  /** Returns the writes, on the condition that no key that was read has changed. */
  async finish(): Promise<Transaction> {
    this.#isOver = true
    const conditions = [...this.#reads].map(async ([key, read]) => {
      return { key, modRevision: (await read)?.modRevision ?? 0 }
    })
    const compare = await Promise.all(conditions)
    // Reads at one revision are consistent by themselves.
    return this.#writes.size === 0 ? {} : { compare, success: [...this.#writes.values()] }
  }

  #write(key: string, step: TxnStep): void {
    this.#throwIfOver()
    this.#writes.set(key, step)
  }

  #throwIfOver(): void {
    if (this.#isOver) throw new TypeError('the transaction has ended; await all work inside it')
  }

  async #read(key: string): Promise<StoredKey | undefined> {
    const { names } = this.#requests
    const readAt = (revision: number) =>
      this.#requests.range({ key: names.key(key), revision }, { signal: this.#signal })
    const response = this.#revision?.then(readAt) ?? readAt(0)
    this.#revision ??= response.then(({ header }) => header?.revision ?? 0)
    try {
      return firstKeyOf(names, (await Promise.all([response, this.#revision]))[0])
    } catch (error) {
      this.isOutdated ||= hasClientCode(error, 'ERR_HISTORY_LOST')
      throw error
    }
  }
}

/** The client's calls of the same names take some. An index from `map` does no harm. */
function refuseOptions(call: string, options: unknown): void {
  if (typeof options === 'object') throw new TypeError(`a transaction's ${call} takes no options`)
}
