import { expect, test } from 'vitest'
import { openFilesCount, openFilesLimit } from '../../../src/server/monitoring/open-files.ts'

test('takes the number of open files from the kernel without listing them', () => {
  expect(openFilesCount(() => ({ size: 1_000_000 }))).toBe(1_000_000)
})

test.runIf(process.platform === 'linux')(
  'lists the open files on a kernel that gives no number',
  () => {
    expect(openFilesCount(() => ({ size: 0 }))).toBeGreaterThanOrEqual(3)
  },
)

test.runIf(process.platform === 'linux')('finds the same limit without /proc, as on macOS', () => {
  expect(openFilesLimit('/nonexistent')).toBe(openFilesLimit())
})
