/**
 * A 32-bit integer for each key, outside V8's heap. It grows by pages, so nothing is ever copied.
 */

const PAGE_BITS = 12
const PAGE_MASK = 2 ** PAGE_BITS - 1

export class Column {
  /** A page of zeros takes no memory. */
  readonly #pages: (Int32Array | undefined)[] = []

  get(row: number): number {
    return this.#pages[row >>> PAGE_BITS]?.[row & PAGE_MASK] ?? 0
  }

  set(row: number, value: number): void {
    const at = row >>> PAGE_BITS
    if (value === 0 && this.#pages[at] === undefined) return
    const page = (this.#pages[at] ??= new Int32Array(PAGE_MASK + 1))
    page[row & PAGE_MASK] = value
  }
}
