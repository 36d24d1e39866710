/**
 * Runs the assembled program until it has saved its compiled code
 * (src/main/runtime/compiled-code.ts), because a read-only installation cannot save any. This also
 * proves that the program serves.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { ENVIRONMENT, output } from './tools.mjs'

const START_TIMEOUT_MS = 60_000
/** The server saves its code 2 s after it starts, and again at its exit if it has run for 20 s. */
const SECOND_SAVE_MS = 22_000
/** Unix sockets in the working directory: a build needs no free port. */
const CLIENT_URL = 'unix://client:1'
const PEER_URL = 'unix://peer:1'
const SERVER_FLAGS = [
  ...['--listen-client-urls', CLIENT_URL, '--advertise-client-urls', CLIENT_URL],
  ...['--listen-peer-urls', PEER_URL, '--initial-advertise-peer-urls', PEER_URL],
]

export async function fillCompileCache(folder, cwd, quick) {
  const program = join(folder, 'bin/quorate')
  const cache = join(folder, 'lib/dist/server/.cache')
  const call = (line) => output(program, [`--endpoints=${CLIENT_URL}`, ...line.split(' ')], { cwd })
  rmSync(cache, { recursive: true, force: true })
  const stdio = ['ignore', 'ignore', 'pipe']
  const server = spawn(program, SERVER_FLAGS, { cwd, env: ENVIRONMENT, stdio })
  const closed = once(server, 'close')
  let log = ''
  server.stderr.on('data', (text) => (log += text))
  try {
    const deadline = Date.now() + START_TIMEOUT_MS
    while (!log.includes('ready to serve client requests') || !existsSync(cache)) {
      const hasFailed = server.exitCode !== null || Date.now() > deadline
      if (hasFailed) throw new Error(`the assembled server did not start:\n${log}`)
      await wait(50)
    }
    // The first command decides which functions are saved, and reads are the most common.
    for (const line of ['get key', 'put key value']) call(line)
    if (quick) return
    for (const line of ['get key', 'del key', 'lease grant 60', 'status', 'health']) call(line)
    await wait(SECOND_SAVE_MS)
  } finally {
    server.kill()
    await closed
  }
}
