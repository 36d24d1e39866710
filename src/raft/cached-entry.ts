import type { Entry, EntryType } from './types.ts'

/**
 * An entry that will stay in the log's cache for a while. It is a class, because after one burst V8
 * would allocate every object of a literal in the old generation, where it keeps its bytes until a
 * full GC.
 */
export class CachedEntry implements Entry {
  readonly index: number
  readonly term: number
  readonly type: EntryType
  readonly data: Uint8Array

  constructor(index: number, term: number, type: EntryType, data: Uint8Array) {
    this.index = index
    this.term = term
    this.type = type
    this.data = data
  }
}
