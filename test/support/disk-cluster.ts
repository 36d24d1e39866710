/**
 * Members in this process on data directories that something else has made: disks and time are
 * real, the network between them is in memory, so that no port has to be free.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../src/base/ports.ts'
import { MemoryNetwork } from '../../src/peer/memory-network.ts'
import { bootstrap, type OpenedStorage } from '../../src/server/bootstrap/bootstrap.ts'
import { PeerGateway } from '../../src/server/cluster/peer-gateway.ts'
import { Server } from '../../src/server/server.ts'
import { findDataPlace } from '../../src/server/etcd-files/data-place.ts'
import { openDataDirectory } from '../../src/storage/data-directory.ts'
import { openRaftLogStore } from '../../src/storage/log/raft-log-store.ts'
import { openStateStore } from '../../src/storage/state/state-store.ts'
import { contentsBy, type Contents } from '../fixtures/data.ts'
import { recordingLogger } from '../server/support/doubles.ts'
import { bootstrapOptions, serverOptions } from '../server/support/test-server.ts'
import { callerOf } from './direct-calls.ts'
import { unexpectedFatal } from './storage.ts'
import { until } from './until.ts'
import { SeededRandom } from './seeded-random.ts'

const CLOCK: Clock = { nowMs: () => performance.now() }
/** Short, so that the first election comes soon. */
const HEARTBEAT_MS = 20

export class DiskCluster {
  /** Everything below it is removed by `stop`. */
  readonly folder = mkdtempSync(join(tmpdir(), 'quorate-cluster-'))
  readonly servers: Server[] = []
  readonly #network = new MemoryNetwork({
    nowMs: CLOCK.nowMs,
    schedule: (step) => void setImmediate(step),
    after: (delayMs, step) => {
      const timer = setTimeout(step, delayMs)
      return () => clearTimeout(timer)
    },
  })

  /** Starts a member on each of the directories; resolves when all have caught up. */
  async start(directories: readonly string[]): Promise<void> {
    for (const directory of directories) this.servers.push(await this.#boot(directory))
    await Promise.all(this.servers.map((server) => server.start()))
  }

  /** What each member holds by its own account. On a busy machine a leader may change meanwhile. */
  contents(): Promise<Contents[]> {
    const contentsOf = (server: Server): Promise<Contents> =>
      until('the contents of a member', () => contentsBy(callerOf(server)))
    return Promise.all(this.servers.map(contentsOf))
  }

  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()))
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #boot(directory: string): Promise<Server> {
    const storage = await openStorage(directory)
    const random = new SeededRandom(this.servers.length + 1)
    const booted = await bootstrap(storage, bootstrapOptions({ clock: CLOCK, random }))
    if (!booted.ok) throw new Error(booted.message)
    const gateway = new PeerGateway()
    const server = new Server(
      storage,
      booted.member,
      serverOptions({
        clock: CLOCK,
        random,
        heartbeatIntervalMs: HEARTBEAT_MS,
        electionTimeoutMs: 10 * HEARTBEAT_MS,
        transport: this.#network.join(booted.member.checkpoint.memberId, gateway),
      }),
    )
    gateway.open(server.peers)
    return server
  }
}

async function openStorage(directory: string): Promise<OpenedStorage> {
  const options = { onFatal: unexpectedFatal, logger: recordingLogger() }
  const place = await findDataPlace(directory, options.logger)
  if (!place.ok) throw new Error(place.message)
  const opened = await openDataDirectory(place.path, options.logger)
  if (!opened.ok) throw new Error(opened.message)
  const log = await openRaftLogStore(opened.directory.log, options)
  if (!log.ok) throw new Error(log.message)
  const state = await openStateStore(opened.directory.state, options)
  if (!state.ok) throw new Error(state.message)
  return {
    log: log.store,
    recoveredLog: log.recovered,
    state: state.store,
    recoveredCheckpoint: state.checkpoint,
  }
}
