import { expect, test } from 'vitest'
import { connectionsMax, extraTablesMax, writeBufferFor } from '../../src/main/file-budget.ts'

test('the connection limit leaves file descriptors for the databases', () => {
  expect(connectionsMax(20_000, 1, 10_000)).toBe(10_000)
  expect(connectionsMax(4096, 1, 10_000)).toBe(4096 - 1200)
  expect(connectionsMax(1024, 1, 10_000)).toBe(256)
  expect(connectionsMax(Infinity, 1, 10_000)).toBe(10_000)
  expect(connectionsMax(20_000, 1, 15_000)).toBe(15_000)
})

test('listeners share the limit, and each gets at least one connection', () => {
  expect(connectionsMax(4096, 2, 10_000)).toBe((4096 - 1200) / 2)
  expect(connectionsMax(4, 3, 10_000)).toBe(1)
})

test('extra tables get only the descriptors that connections cannot take', () => {
  expect(extraTablesMax(65_536, 10_000, 4096)).toBe(4096)
  expect(extraTablesMax(12_000, 10_000, 4096)).toBe(800)
  expect(extraTablesMax(4096, 10_000, 4096)).toBe(0)
})

test("LevelDB's buffer grows with the quota, within its share of the memory", () => {
  const MIB = 2 ** 20
  const mibFor = (quotaMib: number): number => writeBufferFor(quotaMib * MIB, 16 * MIB) / MIB
  expect([100, 2048, 4096, Infinity].map(mibFor)).toEqual([4, 4, 8, 16])
  expect(writeBufferFor(2048 * MIB, 2 * MIB)).toBe(2 * MIB)
})
