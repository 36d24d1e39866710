import { expect, test } from 'vitest'
import { readRun, TEST } from './run-verdict.ts'

const RUN = `${TEST}/EtcdHighTraffic/ClusterOfSize1/afterCommit=panic`
const PASSED = [
  `=== RUN   ${RUN}`,
  'etcd (test-0) (12): reached failpoint afterCommit',
  '    logger.go:146: INFO\tReporting complete traffic\t{"successes": 882, "failures": 3}',
  '    logger.go:146: INFO\tLinearization success',
  '    logger.go:146: INFO\tWatch validation success',
  '    logger.go:146: INFO\tSerializable validation success',
  `        --- PASS: ${RUN} (4.00s)`,
  'PASS',
]
const SLOW = '    traffic.go:195: Requiring minimal 100.000000 qps before failpoint injection'

const without = (text: string): string => PASSED.filter((line) => !line.includes(text)).join('\n')
const failing = (...errors: string[]): string => [without('PASS'), ...errors, 'FAIL'].join('\n')

test('passes a run only if the fault struck and all three validations ran', () => {
  expect(readRun(PASSED.join('\n'))).toEqual({
    fault: 'afterCommit=panic',
    verdict: 'passed',
    detail: '882 operations',
  })
  expect(readRun(without('reached')).verdict).toBe('failed')
  expect(readRun(without('reached').replaceAll('=panic', '=sleep')).verdict).toBe('undecided')
  expect(readRun(without('Watch')).detail).toBe('Watch validation did not run')
  expect(readRun(failing()).verdict).toBe('failed')
  expect(readRun(`--- SKIP: ${TEST} (0.10s)\nPASS`).verdict).toBe('skipped')
  expect(readRun('PASS').verdict).toBe('failed')
})

test('a slow run or a timeout is undecided, unless the run also has a violation', () => {
  expect(readRun(failing(SLOW)).verdict).toBe('undecided')
  expect(readRun(failing('    main_test.go:116: linearization: Timeout')).verdict).toBe('undecided')
  expect(
    readRun(failing(SLOW, '    main_test.go:116: watch: Failure: broke Unique')),
  ).toMatchObject({
    verdict: 'failed',
    detail: 'watch: Failure: broke Unique',
  })
})

test("reads testify's errors, which span several lines", () => {
  const error = [
    '    main_test.go:63: ',
    '        \tError Trace:\tmain_test.go:63',
    '        \tError:      \tReceived unexpected error:',
    '        \t            \tcannot start',
  ]
  expect(readRun(failing(...error)).detail).toBe('Received unexpected error: cannot start')
})
