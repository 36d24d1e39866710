import { expect } from 'vitest'

import type { LeaseTable } from '../../src/lease/lease-table.ts'

/** Checks that the key-to-lease map and the leases' key sets agree. */
export function expectConsistentLeases(table: LeaseTable): void {
  const inSets = [...table.all()].flatMap((lease) =>
    table.keysOf(lease).map((key) => [key, lease.id] as const),
  )
  const attached = new Map(table.attachments())
  expect(new Map(inSets)).toEqual(attached)
  expect(inSets).toHaveLength(attached.size)
  // The keys of a sweep count until they are forgotten.
  if (table.keyCount === attached.size)
    expect(table.keyBytes).toBe([...attached.keys()].join('').length)
}
