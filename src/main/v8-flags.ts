/**
 * Changes V8's flags in a running process. V8 accepts cached code only under the flags that it was
 * saved with, so the code cache is read and written with those of the start.
 */

import { setFlagsFromString } from 'node:v8'

interface ChangedFlag {
  readonly value: number
  readonly defaultValue: number
}

const changed = new Map<string, ChangedFlag>()

/** Leaves a flag alone that the user has passed to Node. */
export function setV8Flag(name: string, value: number, defaultValue: number): void {
  if (process.execArgv.some((word) => word.replaceAll('_', '-').startsWith(name))) return
  changed.set(name, { value, defaultValue })
  setFlagsFromString(`${name}=${value}`)
}

export function withStartFlags<Result>(run: () => Result): Result {
  setAll('defaultValue')
  try {
    return run()
  } finally {
    setAll('value')
  }
}

function setAll(which: keyof ChangedFlag): void {
  for (const [name, flag] of changed) setFlagsFromString(`${name}=${flag[which]}`)
}
