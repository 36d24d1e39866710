import { CachedEntry } from './cached-entry.ts'
import type { Entry } from './types.ts'

const SLAB_BYTES = 32 * 1024
/** The cache has room for only a few longer entries, so their buffers do not add up. */
const PACKED_BYTES_MAX = SLAB_BYTES / 2

/**
 * Packs the data of cached entries together. An entry arrives as a view of a larger buffer, such as
 * a socket's read or a slab of Node's pool, and would keep all of that alive.
 */
export class EntrySlab {
  #bytes = new Uint8Array(0)
  #size = 0

  /** Returns an equal entry. Earlier results stay valid. */
  pack(entry: Entry): Entry {
    const { index, term, type, data } = entry
    if (data.length > PACKED_BYTES_MAX) return entry
    if (this.#size + data.length > this.#bytes.length) {
      this.#bytes = new Uint8Array(SLAB_BYTES)
      this.#size = 0
    }
    const start = this.#size
    this.#bytes.set(data, start)
    this.#size += data.length
    return new CachedEntry(index, term, type, this.#bytes.subarray(start, this.#size))
  }
}
