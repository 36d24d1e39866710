/** Runs the test that a mutant names, on the real sources and then with the mutant. */

import { execFile } from 'node:child_process'
import type { JsonTestResults } from 'vitest/reporters'
import type { DirectedTest } from './mutant.ts'
import { root } from './mutated-build.ts'
import type { Outcome } from './trial.ts'

export async function tryDirected(mutant: string, test: DirectedTest): Promise<Outcome> {
  const plain = await runTest(test, '')
  if (!plain.success || plain.numPassedTests === 0) {
    throw new Error(`the test of ${mutant} does not pass without the mutant: ${test.name}`)
  }
  // A mutant that does not even load fails the file, but none of its tests.
  const { numFailedTests } = await runTest(test, mutant)
  return { type: numFailedTests > 0 ? 'caught-by-test' : 'survived-test', test }
}

/** vitest.config.ts applies the mutant's patches. */
function runTest({ file, name }: DirectedTest, mutant: string): Promise<JsonTestResults> {
  const pattern = name.replaceAll(/\W/g, '\\$&')
  const args = ['scripts/test.mjs', `test/${file}`, '-t', pattern, '--reporter=json', '--silent']
  const env = { ...process.env, QUORATE_TEST_MUTANT: mutant }
  return new Promise((resolve, reject) => {
    execFile(process.execPath, args, { cwd: root, env }, (error, stdout) => {
      const report = /^\{.*\}$/m.exec(stdout)?.[0]
      if (report === undefined) reject(new Error(`${file} gave no report`, { cause: error }))
      else resolve(JSON.parse(report) as JsonTestResults)
    })
  })
}
