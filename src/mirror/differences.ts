/**
 * Computes the changes that make a section of the target match the source. Both sides are walked once,
 * in key order:
 *
 *     source  a=1      c=3  d=4
 *     target  a=1  b=2 c=0
 *                  ↓   ↓    ↓
 *                 del  put  put
 */

import type { Key } from '../base/key.ts'
import type { KeyValue } from '../codec/mvccpb.ts'

/** A change without a value is a deletion. */
export interface Change {
  readonly key: Key
  readonly value: Uint8Array | undefined
}

/** A source page and the changes up to its last key. Past the source's end the page is empty. */
export interface ComparedPage {
  readonly page: readonly KeyValue[]
  readonly changes: readonly Change[]
}

/** The batch size for deleting target keys that follow the source's last key. */
const SURPLUS_KEYS = 1000

type Pages = AsyncIterable<readonly KeyValue[]>

/** `rename` maps a source key to its name in the target. */
export async function* compareKeys(
  source: Pages,
  target: Pages,
  rename: (key: Key) => Key,
): AsyncGenerator<ComparedPage, void> {
  const there = new Cursor(target)
  for await (const page of source) {
    const changes: Change[] = []
    for (const { key: sourceKey, value } of page) {
      const key = rename(sourceKey)
      let found = await there.current()
      for (; found !== undefined && found.key < key; found = await there.current()) {
        changes.push({ key: found.key, value: undefined })
        there.skip()
      }
      const isThere = found?.key === key
      if (!isThere || !isCopy(found, value)) changes.push({ key, value })
      if (isThere) there.skip()
    }
    yield { page, changes }
  }
  let surplus: Change[] = []
  for (let rest = await there.current(); rest !== undefined; rest = await there.current()) {
    surplus.push({ key: rest.key, value: undefined })
    there.skip()
    if (surplus.length < SURPLUS_KEYS) continue
    yield { page: [], changes: surplus }
    surplus = []
  }
  if (surplus.length > 0) yield { page: [], changes: surplus }
}

/** Copies have no lease until the cutover: it would expire while the source's is being renewed. */
function isCopy(found: KeyValue | undefined, value: Uint8Array): boolean {
  return found?.lease === 0n && Buffer.compare(found.value, value) === 0
}

class Cursor {
  readonly #pages: AsyncIterator<readonly KeyValue[]>
  #page: readonly KeyValue[] = []
  #at = 0

  constructor(pages: Pages) {
    this.#pages = pages[Symbol.asyncIterator]()
  }

  /** Returns undefined at the end. */
  async current(): Promise<KeyValue | undefined> {
    while (this.#at === this.#page.length) {
      const next = await this.#pages.next()
      if (next.done === true) return undefined
      this.#page = next.value
      this.#at = 0
    }
    return this.#page[this.#at]
  }

  skip(): void {
    this.#at++
  }
}
