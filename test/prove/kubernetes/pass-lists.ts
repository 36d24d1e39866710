/** A pass list names a test and its subtests, as far as they passed. */

import { goResults } from '../go-tests.ts'
import type { Result } from '../proof.ts'

/**
 * Kubernetes logs this if goroutines outlive the test, after Go has reported the test as passed.
 */
const LEAK = 'EtcdMain goroutine check'
const NAMES_SHOWN = 5

export function passList(output: string): string[] {
  if (output.includes(LEAK)) return []
  return goResults(output).flatMap(({ name, verdict }) => (verdict === 'passed' ? [name] : []))
}

/** Passes if Quorate passed everything that etcd passed. */
export function comparePassLists(
  etcd: readonly string[],
  quorate: readonly string[],
): Omit<Result, 'name'> {
  const missing = etcd.filter((name) => !quorate.includes(name))
  if (missing.length > 0) {
    const rest = missing.length > NAMES_SHOWN ? ` and ${missing.length - NAMES_SHOWN} more` : ''
    const names = missing.slice(0, NAMES_SHOWN).join(', ')
    return { verdict: 'failed', detail: `only etcd passes ${names}${rest}` }
  }
  const subtests = etcd.length - 1
  if (subtests === 0) return { verdict: 'passed' }
  return { verdict: 'passed', detail: subtests === 1 ? '1 subtest' : `${subtests} subtests` }
}
