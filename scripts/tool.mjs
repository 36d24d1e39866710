/** Runs a compiled test tool or benchmark, and exits with its exit code. */

import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { ROOT } from './setup.mjs'

const FLAGS = ['--enable-source-maps', '--import', new URL('closed-pipe.mjs', import.meta.url).href]

export function runTool(entry, args, env = {}) {
  void runNode(process.execPath, [...FLAGS, entry, ...args], env).then((code) => {
    process.exitCode = code
  })
}

/** Forwards signals to the child, and resolves to its exit code. */
export function runNode(node, args, env) {
  const child = spawn(node, args, { cwd: ROOT, stdio: 'inherit', env: { ...process.env, ...env } })
  // A terminal sends SIGINT to the child too.
  process.on('SIGINT', () => process.stdin.isTTY || child.kill('SIGINT'))
  process.on('SIGTERM', () => child.kill('SIGTERM'))
  return new Promise((resolve) => {
    child.on('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal]))
  })
}
