/**
 * The command line: `quorate --name n1 …`. Reads the settings, starts the server, and ends with the
 * exit code that tells how it went:
 *
 *   0  stopped as asked (SIGTERM, SIGINT), or removed from its cluster; --version, --help
 *   1  the server could not start or had to end: port in use, data directory, disk
 *   2  the settings are wrong
 */

import { readFileSync } from 'node:fs'
import { inFlags, runCommand } from '../cli/commands.ts'
import { parseCommandLine } from '../config/config.ts'

export async function main(): Promise<void> {
  const words = inFlags(process.argv.slice(2))
  const exitCode = await runCommand(words)
  if (exitCode !== undefined) process.exit(exitCode)
  const parsed = parseCommandLine(words, process.env, (path) => readFileSync(path))
  switch (parsed.type) {
    case 'print':
      process.stdout.write(parsed.text)
      return
    case 'fail':
      process.stderr.write(`${parsed.message}\n`)
      process.exitCode = parsed.exitCode
      return
    case 'run': {
      // Loaded here, so that neither --help nor a wrong flag waits for a server.
      const { runServer } = await import('./server-process.ts')
      await runServer(parsed.config, parsed.warnings)
    }
  }
}
