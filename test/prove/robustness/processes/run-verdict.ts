/**
 * Reads the output of one scenario. The suite's own PASS is not enough: it also passes unchecked
 * runs.
 */

import { goResults } from '../../go-tests.ts'
import type { Result } from '../../proof.ts'

export const TEST = 'TestRobustnessExploratory'

const VALIDATIONS = ['Linearization', 'Watch validation', 'Serializable validation']
/** These two files print nothing but errors. testify continues a message on the following lines. */
const ERROR =
  /^ +(?:main_test|traffic)\.go:\d+: (?:\n.*Error Trace:[^]*?Error: +\t)?(.*(?:\n\s+\t {12}\t.*)?)/gm
const NO_VERDICT = /^Requiring minimal .* qps|^linearization: (Timeout|DeadlineExceeded)/
const DETAIL_LENGTH = 200

export interface Run extends Omit<Result, 'name'> {
  /** Empty if the run ended before a fault was chosen. */
  readonly fault: string
}

export function readRun(output: string): Run {
  const tests = goResults(output)
  const fault = tests.at(-1)?.name.split('/')[3] ?? ''
  const errors = [...output.matchAll(ERROR)].map(([, text = '']) =>
    text.replaceAll(/\s+/g, ' ').slice(0, DETAIL_LENGTH),
  )
  const violation = errors.find((error) => !NO_VERDICT.test(error))
  if (violation?.endsWith('no available failpoints') === true) {
    return { fault, verdict: 'skipped', detail: 'no selected fault applies to this cluster' }
  }
  if (violation !== undefined) return { fault, verdict: 'failed', detail: violation }
  if (errors[0] !== undefined) return { fault, verdict: 'undecided', detail: errors.join('; ') }
  if (tests.some(({ verdict }) => verdict === 'skipped')) return { fault, verdict: 'skipped' }
  const missing = VALIDATIONS.find((name) => !output.includes(`${name} success`))
  if (missing !== undefined) return { fault, verdict: 'failed', detail: `${missing} did not run` }
  if (!/^PASS$/m.test(output)) return { fault, verdict: 'failed', detail: 'the suite did not pass' }
  const [failpoint, action] = fault.split('=')
  if (action !== undefined && !output.includes(`reached failpoint ${failpoint}`)) {
    // The suite waits for a panic, so the member must have crashed for another reason.
    const verdict = action === 'panic' ? 'failed' : 'undecided'
    return { fault, verdict, detail: 'the failpoint was not reached' }
  }
  const operations = /Reporting complete traffic.*"successes": (\d+)/.exec(output)?.[1]
  return { fault, verdict: 'passed', detail: `${operations} operations` }
}
