import { expect, test } from 'vitest'
import { memoryBudgetOf } from '../../src/config/memory-budget.ts'
import { hasInheritedFiles, missingSettings } from '../../src/main/memory-settings.ts'

const MIB = 2 ** 20
const missing = (env: Record<string, string>, mib: number, flags: string[] = []) =>
  missingSettings(env, flags, memoryBudgetOf(0, 0, mib * MIB), 259 * MIB)

test("the heap's limit is raised only if the keys may need more", () => {
  expect(missing({}, 128)).toEqual({
    MALLOC_ARENA_MAX: '1',
    MALLOC_MMAP_THRESHOLD_: '65536',
    MALLOC_TRIM_THRESHOLD_: '131072',
  })
  expect(missing({ NODE_OPTIONS: '--no-warnings' }, 512)).toMatchObject({
    NODE_OPTIONS: '--no-warnings --max-old-space-size=483',
  })
})

test("the user's own settings stay", () => {
  const env = { MALLOC_ARENA_MAX: '4', MALLOC_MMAP_THRESHOLD_: '1', MALLOC_TRIM_THRESHOLD_: '1' }
  expect(missing({ ...env, NODE_OPTIONS: '--max_old_space_size=100' }, 512)).toEqual({})
  expect(missing(env, 512, ['--max-old-space-size-percentage=50'])).toEqual({})
})

test.each([
  [false, ['anon_inode:[eventpoll]', 'pipe:[1]', 'pipe:[1]', '/dev/null', '/dev/urandom']],
  [true, ['pipe:[1]']],
  [true, ['socket:[1]']],
  [true, ['/run/lock/quorate']],
])('hasInheritedFiles is %s for %j', (expected, links) => {
  expect(hasInheritedFiles(links)).toBe(expected)
})
