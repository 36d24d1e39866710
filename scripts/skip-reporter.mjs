/** A vitest reporter that ends a run with its skipped tests, grouped by reason. */

import { relative } from 'node:path'

export class SkipReporter {
  #isExcused

  /** The run fails if it skips a test for a reason that `isExcused` rejects. */
  constructor(isExcused) {
    this.#isExcused = isExcused
  }

  onTestRunEnd(modules) {
    const tests = (state) => modules.flatMap((module) => [...module.children.allTests(state)])
    // A failed hook also skips its tests, and vitest has reported that.
    const reasons = tests('skipped')
      .filter((test) => test.module.ok())
      .map(reasonOf)
    for (const reason of new Set(reasons.toSorted())) {
      const count = reasons.filter((other) => other === reason).length
      console.log(`Skipped ${count} ${count === 1 ? 'test' : 'tests'}: ${reason}`)
    }
    if (reasons.every(this.#isExcused)) return
    console.log('FAILED: this run may skip only the tests that scripts/excused-skips.mjs excuses.')
    process.exitCode = 1
  }
}

/** The reason is the argument of `skip`, or the end of a name that `suiteName` has made. */
function reasonOf(test) {
  const inName = /\(skipped: (.*?)\)(?: > |$)/s.exec(test.fullName)?.[1]
  const reason = test.result().note ?? inName
  return reason?.split('\n')[0] ?? `see ${relative(process.cwd(), test.module.moduleId)}`
}
