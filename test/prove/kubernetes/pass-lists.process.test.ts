import { expect, test } from 'vitest'
import { comparePassLists, passList } from './pass-lists.ts'

const PASSED = '--- PASS: TestList (1s)\n  --- PASS: TestList/a (1s)\n  --- PASS: TestList/b (1s)\n'

function compare(quorate: string): unknown {
  return comparePassLists(passList(PASSED), passList(quorate))
}

test('passes a test that has the same pass list as on etcd', () => {
  expect(compare(PASSED)).toEqual({ verdict: 'passed', detail: '2 subtests' })
})

test('fails a test that skips a subtest that etcd passes', () => {
  expect(compare(PASSED.replace('PASS: TestList/b', 'SKIP: TestList/b'))).toEqual({
    verdict: 'failed',
    detail: 'only etcd passes TestList/b',
  })
})

test('fails a test that never ran, or that leaked goroutines', () => {
  expect(compare('unable to start etcd')).toMatchObject({ verdict: 'failed' })
  expect(compare(`${PASSED}"EtcdMain goroutine check"`)).toMatchObject({ verdict: 'failed' })
})
