/**
 * Runs the assembled program until it has saved its compiled code (src/main/compiled-code.ts),
 * because a read-only installation cannot save any. This also proves that the program serves.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { ENVIRONMENT, output } from './tools.mjs'

const START_TIMEOUT_MS = 60_000
/** A process saves its code 2 s after it starts, and again after 20 s if clients have called. */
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
  const env = { ETCDCTL_ENDPOINTS: CLIENT_URL }
  const running = []
  let log = ''
  const start = (args, variables) => {
    const options = { cwd, env: { ...ENVIRONMENT, ...variables } }
    const child = spawn(program, args, { ...options, stdio: ['ignore', 'ignore', 'pipe'] })
    child.stderr.on('data', (text) => (log += text))
    running.unshift({ child, closed: once(child, 'close') })
    return child
  }
  rmSync(cache, { recursive: true, force: true })
  try {
    const server = start(SERVER_FLAGS)
    const deadline = Date.now() + START_TIMEOUT_MS
    while (!log.includes('ready to serve client requests') || !existsSync(cache)) {
      const hasFailed = server.exitCode !== null || Date.now() > deadline
      if (hasFailed) throw new Error(`the assembled server did not start:\n${log}`)
      await wait(50)
    }
    output(program, ['put', 'key', 'value'], { cwd, env })
    if (quick) return
    // A watch lives long enough to save the code of the client commands.
    start(['watch', 'key'], env)
    for (const args of ['put key other', 'get key', 'del key', 'status', 'health']) {
      output(program, args.split(' '), { cwd, env })
    }
    await wait(SECOND_SAVE_MS)
  } finally {
    for (const { child, closed } of running) {
      child.kill()
      await closed
    }
    // A process that is stopped while it saves leaves a file that ends in its ID.
    for (const name of existsSync(cache) ? readdirSync(cache) : []) {
      if (name.includes('.')) rmSync(join(cache, name))
    }
  }
}
