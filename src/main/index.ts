#!/usr/bin/env node
/**
 * The program: `node dist/server`. It imports nothing before it knows the Node that runs it: an old
 * one would end with a syntax error where a sentence helps.
 */

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
if (major > 20 || (major === 20 && minor >= 19)) {
  void run()
} else {
  process.stderr.write(`quorate needs Node 20.19 or newer, and this is ${process.version}\n`)
  process.exitCode = 1
}

async function run(): Promise<void> {
  const { loadCompiled } = await import('./compiled-code.ts')
  loadCompiled(new URL('./command.js', import.meta.url))
  const { main } = await import('./command.ts')
  await main()
}
