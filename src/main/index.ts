#!/usr/bin/env node
/**
 * The entry point of `node dist/server`. It checks the Node version before importing anything, so
 * that an old Node prints a clear message instead of a syntax error.
 */

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
if (major > 20 || (major === 20 && minor >= 19)) {
  void run()
} else {
  process.stderr.write(`quorate needs Node 20.19 or newer, and this is ${process.version}\n`)
  process.exitCode = 1
}

async function run(): Promise<void> {
  // Without a listener, Node opens its debugger on this signal, for every user of the machine.
  process.on('SIGUSR1', () => undefined)
  // This comes early, because PID 1 of a container ignores SIGTERM and SIGINT until it has
  // handlers.
  const { guardExit } = await import('./runtime/process-exit.ts')
  guardExit()
  const { setFlagsFromString } = await import('node:v8')
  // These flags have sized this thread's heap. They would also override the limits of other
  // threads, and make V8 reject code that was compiled with other sizes.
  setFlagsFromString('--max-old-space-size=0')
  setFlagsFromString('--max-semi-space-size=0')
  const { loadCompiled } = await import('./runtime/compiled-code.ts')
  const cache = loadCompiled(new URL('./command.js', import.meta.url))
  const { main } = await import('./command.ts')
  const exitCode = await main(() => {
    // All functions of a request get hot at once. V8 would keep its compiler's memory, up to 20
    // MiB, until it has optimized the last of them. A command goes without the flag, because it
    // makes V8 reject the cached code of Node's own modules.
    if (major !== 24) return
    setFlagsFromString('--no-maglev-destroy-on-background')
    cache?.onFlagsChanged()
  })
  if (exitCode === undefined) return
  process.exitCode = exitCode
  cache?.saveAfterCommand()
  // A pipe takes 64 KiB at once, and an exit would drop the rest.
  for (const stream of [process.stdout, process.stderr]) {
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve))
  }
  process.exit()
}
