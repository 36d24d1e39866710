/** Runs a compiled test tool or benchmark, and exits with its exit code. */

import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { ROOT } from './setup.mjs'

const FLAGS = ['--enable-source-maps', '--import', new URL('closed-pipe.mjs', import.meta.url).href]

export function runTool(entry, args, env = {}) {
  const child = spawn(process.execPath, [...FLAGS, entry, ...args], {
    cwd: ROOT,
    stdio: 'inherit',
    env: { ...process.env, ...env },
  })
  // A terminal sends SIGINT to the child too.
  process.on('SIGINT', () => process.stdin.isTTY || child.kill('SIGINT'))
  process.on('SIGTERM', () => child.kill('SIGTERM'))
  child.on('exit', (code, signal) => {
    process.exitCode = code ?? 128 + constants.signals[signal]
  })
}
