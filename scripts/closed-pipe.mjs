// Preloaded into commands with long output, so that they exit quietly when the reader closes the
// pipe, as `| head` does. Their child processes stop with them, as on any exit.
for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error) => {
    if (error.code !== 'EPIPE') throw error
    process.exit(0)
  })
}
