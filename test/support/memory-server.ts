/** A whole server over disks in memory, without sockets: its methods are called directly. */

import { performance } from 'node:perf_hooks'
import { bootstrap } from '../../src/server/bootstrap/bootstrap.ts'
import { Server } from '../../src/server/server.ts'
import type { ServerOptions } from '../../src/config/server-options.ts'
import { newMemoryDisks, openMemoryDisks } from '../../src/storage/memory/memory-disks.ts'
import { serverOptions } from '../server/support/test-server.ts'

const MEMBER_ID = '8e9e05c52164694d'
const CLOCK = { nowMs: () => performance.now() }
const QUIET = { debug: ignore, info: ignore, warn: ignore, error: ignore }

function ignore(): void {
  return undefined
}

/** Not started: call `start`, and `stop` in the end. */
export async function newMemoryServer(options: Partial<ServerOptions> = {}): Promise<Server> {
  const storage = openMemoryDisks(newMemoryDisks())
  const booted = await bootstrap(storage, {
    origin: async () => ({
      ok: true,
      type: 'founded',
      clusterId: 'cdf818194e3a8c32',
      memberId: MEMBER_ID,
      members: [{ id: MEMBER_ID, name: 'default', peerUrls: ['http://localhost:2380'] }],
    }),
    forceNewCluster: false,
    electionTicks: 10,
    heartbeatTicks: 1,
    preVote: true,
    random: { below: () => 0 },
    clock: CLOCK,
    logger: QUIET,
  })
  if (!booted.ok) throw new Error(booted.message)
  const fields = { clock: CLOCK, logger: QUIET, ...options }
  return new Server(storage, booted.member, serverOptions(fields))
}
