/** The patterns of the schemas that this member has applied. */

import { endOfPrefix, prefixRange } from '../../../base/key-range.ts'
import type { Key } from '../../../base/key.ts'
import { keyPattern, SCHEMA_PREFIX, type KeyPattern } from '../../../base/schema-keys.ts'
import type { Commit } from '../../../mvcc/commit.ts'
import type { KeyVersion } from '../../../mvcc/key-index.ts'
import type { Store } from '../../../mvcc/store.ts'

export type StoredSchema = KeyVersion & KeyPattern

/** A single put is compared with every pattern. */
export const SCHEMAS_MAX = 1000

const RANGE = prefixRange(SCHEMA_PREFIX)

export class SchemaTable {
  readonly #store: Store
  /** Undefined after a change. */
  #schemas: readonly StoredSchema[] | undefined
  #generation = 0

  constructor(store: Store) {
    this.#store = store
  }

  /** Reads only the key index, which stays readable while a snapshot is installed. */
  get all(): readonly StoredSchema[] {
    const store = this.#store
    if (this.#schemas !== undefined && this.#generation === store.generation) return this.#schemas
    this.#generation = store.generation
    return (this.#schemas = store
      .versionsAt(SCHEMA_PREFIX, endOfPrefix(SCHEMA_PREFIX), store.currentRevision, Infinity)
      .map((version) => ({ ...version, ...keyPattern(version.key.slice(SCHEMA_PREFIX.length)) })))
  }

  onCommit({ changes, sweeps }: Commit): void {
    for (const { key } of changes) if (key.startsWith(SCHEMA_PREFIX)) this.#schemas = undefined
    if (sweeps?.some(({ keys }) => keys.overlaps(RANGE))) this.#schemas = undefined
  }
}

/** Whether a put of this key needs a check. */
export function needsCheck(key: Key, schemas: readonly StoredSchema[]): boolean {
  for (const schema of schemas) if (schema.matches(key)) return true
  return key.startsWith(SCHEMA_PREFIX)
}
