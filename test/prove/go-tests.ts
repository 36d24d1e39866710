/** Runs a compiled Go test suite against a server that poses as the `etcd` program. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Child, type SpawnOptions } from '../support/processes/child-process.ts'
import type { Result, Verdict } from './proof.ts'

const GO_VERDICTS: Readonly<Record<string, Verdict>> = {
  PASS: 'passed',
  FAIL: 'failed',
  SKIP: 'skipped',
}

export interface GoRun extends SpawnOptions {
  /** The file that receives the output. */
  readonly log: string
  readonly limitMs: number
  /** A command that starts the suite, such as `unshare` with its flags. */
  readonly launcher?: readonly string[]
}

/** Writes a script named `etcd` into `folder`, which runs `command` with the script's arguments. */
export function writeEtcdScript(folder: string, command: readonly string[]): void {
  const words = command.map((word) => `'${word.replaceAll("'", "'\\''")}'`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'etcd'), `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 })
}

/**
 * Returns every test and subtest in the output of `go test -v`. One that never ended has failed.
 */
export function goResults(output: string): Result[] {
  const verdicts = new Map<string, Verdict>()
  for (const [, word = '', name = ''] of output.matchAll(/^(?:=== | *--- )(\w+):? +(\S+)/gm)) {
    const verdict = word === 'RUN' ? 'failed' : GO_VERDICTS[word]
    if (verdict !== undefined) verdicts.set(name, verdict)
  }
  return [...verdicts].map(([name, verdict]) => ({ name, verdict }))
}

/** Returns the suite's output. */
export async function runGoTests(
  suite: string,
  flags: readonly string[],
  run: GoRun,
): Promise<string> {
  const [program, ...words] = [...(run.launcher ?? []), suite]
  const args = [...words, '-test.v', `-test.timeout=${run.limitMs}ms`, ...flags]
  const child = new Child(program, args, run)
  try {
    await child.waitForExit(2 * run.limitMs)
    return child.output
  } finally {
    writeFileSync(run.log, child.output)
  }
}
