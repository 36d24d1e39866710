/**
 * Makes V8 optimize a function after a quarter of the usual number of calls.
 *
 * A put passes through hundreds of small functions, once each. V8 waits for thousands of calls of
 * each, and until then a put takes twice the CPU time. From Node 24 on, a middle tier (Maglev) takes
 * over after 400 calls, so nothing is changed there.
 */

import { setV8Flag } from './v8-flags.ts'

/** The flag and its default, by V8's version. V8 prints an error for a flag that it lacks. */
const THRESHOLDS: Readonly<Record<string, readonly [name: string, defaultValue: number]>> = {
  '11.3': ['--interrupt-budget', 67_584], // Node 20
  '12.4': ['--invocation-count-for-turbofan', 3000], // Node 22
}

/** Affects the whole process, so an embedded server does not call it. */
export function optimizeEarly(): void {
  const threshold = THRESHOLDS[process.versions.v8.split('.', 2).join('.')]
  if (threshold === undefined) return
  const [name, defaultValue] = threshold
  setV8Flag(name, defaultValue / 4, defaultValue)
}
