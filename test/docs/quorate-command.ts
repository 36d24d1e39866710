/** Lets a shell run the docs' `quorate` commands as they are printed. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { serverCommand } from '../support/programs/programs.ts'

/** Writes a `quorate` script into `folder`, and returns that folder for use in `PATH`. */
export function installQuorate(folder: string): string {
  // Drops QUORATE_TEST_FLAGS, because client commands reject server flags.
  const program = serverCommand()
    .slice(0, 2)
    .map((word) => `"${word}"`)
    .join(' ')
  writeFileSync(join(folder, 'quorate'), `#!/bin/sh\nexec ${program} "$@"\n`, { mode: 0o700 })
  return folder
}
