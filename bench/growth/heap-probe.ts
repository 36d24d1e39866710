/** Runs inside a member. On SIGUSR2, it collects the garbage and prints the bytes that are left. */

let readings = 0

process.on('SIGUSR2', () => {
  // V8 frees dead buffers in the background, and the second collection waits for that.
  globalThis.gc!()
  globalThis.gc!()
  const { heapUsed, external } = process.memoryUsage()
  console.log(`live heap ${readings++}: ${heapUsed + external} bytes`)
})
