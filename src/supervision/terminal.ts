/** Finds out whether a program that shares our session could prompt on /dev/tty. */

import { closeSync, constants, openSync } from 'node:fs'

/** Whether this process has a controlling terminal, even if its input and output are redirected. */
export function hasTerminal(): boolean {
  try {
    // Opening a serial line could block.
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NONBLOCK))
    return true
  } catch {
    return false
  }
}
