/**
 * An empty file whose name lists the keys of a repository's newest snapshot and of the log after it.
 * The highest number counts, so it works in a bucket that forbids removals.
 *
 *     no mark                              plain text
 *     .quorate-keys-000000001-age1…-none   a writer has begun to encrypt
 *     .quorate-keys-000000002-age1…        it has saved a snapshot since
 */

import { SerialQueue } from '../../base/serial-queue.ts'
import { removeAll, type SmallFiles, type StoredFile } from '../backup-store.ts'
import { NO_KEY, type BackupKey } from './cipher.ts'

const PREFIX = '.quorate-keys-'
const NAME = /^\.quorate-keys-(\d{9})-([a-z\d-]+)$/
const ID_LENGTH = 20

/** Returns the start of the public key. */
export function idOfKey(key: BackupKey | undefined): string {
  return key?.publicKey.slice(0, ID_LENGTH) ?? NO_KEY
}

export class KeyMark {
  readonly #store: SmallFiles
  readonly #queue = new SerialQueue()
  /** Oldest first. Undefined until the first listing. */
  #names: readonly string[] | undefined
  #writes = 0

  constructor(store: SmallFiles) {
    this.#store = store
  }

  get isKnown(): boolean {
    return this.#names !== undefined
  }

  get ids(): readonly string[] {
    return NAME.exec(this.#names?.at(-1) ?? '')?.[2]?.split('-') ?? [NO_KEY]
  }

  /** Every catalog lists the marks among its records, so following them costs no request. */
  async list(prefix = ''): Promise<readonly StoredFile[]> {
    const writes = this.#writes
    const files = await this.#store.list(prefix)
    if (PREFIX.startsWith(prefix) && writes === this.#writes)
      this.#names = files.map(({ name }) => name).filter((name) => NAME.test(name))
    return files
  }

  async refresh(): Promise<void> {
    await this.list(PREFIX)
  }

  /** Writes the next mark. `change` gets the current ids. */
  update(change: (ids: readonly string[]) => readonly string[]): Promise<void> {
    return this.#queue.run(async () => {
      await this.refresh()
      const earlier = this.#names ?? []
      const number = Number(NAME.exec(earlier.at(-1) ?? '')?.[1] ?? 0) + 1
      const name = PREFIX + [String(number).padStart(9, '0'), ...change(this.ids)].join('-')
      await this.#store.write(name, new Uint8Array())
      this.#names = [name]
      this.#writes++
      // The previous mark stays, or a listing that is under way could miss both.
      await removeAll(this.#store, earlier.slice(0, -1))
    })
  }
}
