import type { StatsFs } from 'node:fs'
import { expect, test } from 'vitest'
import { diskSpace } from '../../src/storage/free-space.ts'

test.each([
  ['fragments, where virtiofs has much larger blocks', { bsize: 2 ** 20, frsize: 4096 }],
  ['blocks, where Node reports no fragment size', { bsize: 4096 }],
])('counts space in %s', async (_, sizes) => {
  const statfs = async () => ({ blocks: 1000, bavail: 500, ...sizes }) as StatsFs
  expect(await diskSpace('.', { statfs })).toEqual({ freeBytes: 2_048_000, keptBytes: 409_600 })
})
