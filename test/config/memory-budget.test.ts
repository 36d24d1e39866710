import { expect, test } from 'vitest'
import { parseCommandLine } from '../../src/config/config.ts'
import { memoryBudgetOf, parseMemoryBudget } from '../../src/config/memory-budget.ts'

const MIB = 2 ** 20
const MACHINE = 16 * 1024 * MIB

test.each([
  ['the setting', 300 * MIB, 512 * MIB, { totalBytes: 300 * MIB, source: 'setting' }],
  ["the container's limit", 0, 512 * MIB, { totalBytes: 512 * MIB, source: 'container' }],
  ['the machine, if the limit is 0', 0, 0, { totalBytes: MACHINE, source: 'machine' }],
  ['the machine, if the limit is larger', 0, 2 ** 63, { totalBytes: MACHINE, source: 'machine' }],
])('the budget comes from %s', (_, setting, container, expected) => {
  expect(memoryBudgetOf(setting, container, MACHINE)).toMatchObject(expected)
})

test('the shares shrink with the budget, and stop growing on a large machine', () => {
  const cacheOf = (mib: number): number => memoryBudgetOf(mib * MIB).recordCacheBytes / MIB
  expect([256, 512, 2048, 65_536].map(cacheOf)).toEqual([16, 32, 128, 128])
})

test.each([
  ['0', 0],
  ['536870912', 512 * MIB],
  ['512Mi', 512 * MIB],
  ['512 mib', 512 * MIB],
  ['1.5GiB', 1536 * MIB],
  ['2G', 2e9],
  ['2GB', 2e9],
])('parses the size %s', (text, value) => {
  expect(parseMemoryBudget(text)).toEqual({ ok: true, value })
})

test.each([
  ['512', 'expected 256MiB or more'],
  ['255MiB', 'expected 256MiB or more'],
  ['-1', 'expected a size, such as 512MiB or 2GiB'],
  ['half', 'expected a size, such as 512MiB or 2GiB'],
])('refuses the size %s', (text, reason) => {
  expect(parseCommandLine([`--memory-budget=${text}`], {}, () => Buffer.alloc(0))).toMatchObject({
    message: `invalid value "${text}" for --memory-budget: ${reason}`,
  })
})
