import { expect, test } from 'vitest'
import { connectionsMax, extraTablesMax } from '../../../src/main/runtime/file-budget.ts'

test('the connection limit leaves file descriptors for the databases', () => {
  expect(connectionsMax(20_000, 10_000)).toBe(10_000)
  expect(connectionsMax(4096, 10_000)).toBe(4096 - 1200)
  expect(connectionsMax(1024, 10_000)).toBe(256)
  expect(connectionsMax(Infinity, 10_000)).toBe(10_000)
  expect(connectionsMax(20_000, 15_000)).toBe(15_000)
})

test('extra tables get only the descriptors that connections cannot take', () => {
  expect(extraTablesMax(65_536, 10_000, 4096)).toBe(4096)
  expect(extraTablesMax(12_000, 10_000, 4096)).toBe(800)
  expect(extraTablesMax(4096, 10_000, 4096)).toBe(0)
})
