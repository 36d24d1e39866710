import { expect, test } from 'vitest'
import { goResults } from './go-tests.ts'

test('reads the verdicts of Go tests, and fails one that never ended', () => {
  const output = [
    '=== RUN   TestPut',
    '=== RUN   TestPut/TLS',
    '=== NAME  TestPut',
    '    put_test.go:12: --- FAIL: TestQuoted',
    '--- PASS: TestPut (0.10s)',
    '    --- SKIP: TestPut/TLS (0.00s)',
    '=== RUN   TestGet',
    '--- FAIL: TestGet (1.00s)',
    '=== RUN   TestWatch',
    'panic: test timed out after 1m0s',
  ]
  expect(goResults(output.join('\n')).map(({ name, verdict }) => `${name} ${verdict}`)).toEqual([
    'TestPut passed',
    'TestPut/TLS skipped',
    'TestGet failed',
    'TestWatch failed',
  ])
})
