import { expect, test } from 'vitest'
import { judge, unusedEntries } from './verdicts.ts'

const EXCUSES = [{ reason: 'bbolt', sign: /snap\/db/, tests: ['TestA/file', 'TestB'] }]

function verdicts(...lines: string[]): string[] {
  return judge('TestA', lines.join('\n'), EXCUSES).map(({ name, verdict }) => `${name} ${verdict}`)
}

test('excuses only the listed subtests, and reports no verdict twice', () => {
  expect(
    verdicts(
      'open snap/db: no such file',
      '--- FAIL: TestA (1s)',
      '    --- FAIL: TestA/file (1s)',
      '        --- FAIL: TestA/file/TLS (1s)',
      '    --- FAIL: TestA/files (1s)',
      '    --- PASS: TestA/get (1s)',
    ),
  ).toEqual(['TestA/file/TLS excused', 'TestA/files failed', 'TestA/get passed'])
})

test('does not excuse a listed test that failed for another reason', () => {
  expect(verdicts('connection refused', '--- FAIL: TestB (1s)')).toEqual(['TestB failed'])
})

test('fails a test that failed after its subtests passed, or that never started', () => {
  expect(verdicts('--- FAIL: TestA (1s)', '    --- PASS: TestA/get (1s)')).toEqual([
    'TestA failed',
    'TestA/get passed',
  ])
  expect(verdicts('unshare: not permitted')).toEqual(['TestA failed'])
})

test('does not pass a test whose subtests were all skipped', () => {
  expect(verdicts('--- PASS: TestA (1s)', '    --- SKIP: TestA/get (1s)')).toEqual([
    'TestA/get skipped',
  ])
})

test('fails an entry that excused nothing', () => {
  const results = [
    { name: 'TestA/file/TLS', verdict: 'excused' },
    { name: 'TestB', verdict: 'passed' },
  ] as const
  expect(unusedEntries(EXCUSES, results)).toMatchObject([{ name: 'TestB', verdict: 'failed' }])
})
