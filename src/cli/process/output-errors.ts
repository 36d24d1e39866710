/** Ends the process without a stack trace when it cannot write its output. */

export function handleOutputErrors(): void {
  if (process.stdout.listeners('error').includes(exitAfter)) return
  process.stdout.on('error', exitAfter)
  // There is nowhere left to report this, and the command's work and exit code still count.
  process.stderr.on('error', () => undefined)
}

function exitAfter(error: NodeJS.ErrnoException): never {
  // A reader that closes the pipe, as `| head` does, has seen enough.
  if (error.code === 'EPIPE' || error.code === 'ECONNRESET') process.exit()
  process.stderr.write(`Error: cannot write the output: ${error.message}\n`)
  process.exit(1)
}
