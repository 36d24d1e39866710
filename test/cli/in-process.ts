/** Runs a command in the test's own process, which is far cheaper than starting Node. */

import { Readable } from 'node:stream'
import { vi } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
import { handleOutputErrors } from '../../src/cli/process/output-errors.ts'

export interface Ended {
  readonly code: number | undefined
  readonly stdout: Buffer
  readonly stderr: string
}

export async function runInProcess(
  words: readonly string[],
  stdin: string | Buffer = '',
  env: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  const stdout: Buffer[] = []
  const stderr: Buffer[] = []
  // These listeners are added once, and stay.
  handleOutputErrors()
  const listeners = process.stdout.listeners('error')
  const spies = [
    vi
      .spyOn(process.stdout, 'write')
      .mockImplementation((one) => stdout.push(Buffer.from(one)) > 0),
    vi
      .spyOn(process.stderr, 'write')
      .mockImplementation((one) => stderr.push(Buffer.from(one)) > 0),
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from(stdin)]) as never),
  ]
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  try {
    const code = await runCommand(words)
    return { code, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr).toString() }
  } finally {
    for (const spy of spies) spy.mockRestore()
    vi.unstubAllEnvs()
    // A command's listeners would pile up, until Node warns in the output of a later one.
    for (const listener of process.stdout.listeners('error'))
      if (!listeners.includes(listener)) process.stdout.off('error', listener as () => void)
  }
}
