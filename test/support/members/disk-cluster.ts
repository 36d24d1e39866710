/**
 * In-process members on existing data directories. Disks and time are real; the network is in
 * memory, so no ports are needed.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { OpenedStorage } from '../../../src/server/bootstrap/bootstrap.ts'
import type { Origin } from '../../../src/server/bootstrap/origin.ts'
import { SERVER } from '../../../src/server/caller.ts'
import type { ServerParts } from '../../../src/server/server-parts.ts'
import type { MemberServer } from '../../../src/server/server.ts'
import { eraseLog } from '../../../src/server/upkeep/log-eraser.ts'
import { findDataPlace } from '../../../src/server/etcd-files/data-place.ts'
import { openDataDirectory } from '../../../src/storage/data-directory.ts'
import { contentsBy, type Contents } from '../../fixtures/data.ts'
import { recordingLogger, REAL_CLOCK, realTimeNetwork } from '../../server/support/doubles.ts'
import { callerOf } from '../clients/direct-calls.ts'
import { unexpectedFatal } from '../storage/storage.ts'
import { until } from '../until.ts'
import { SeededRandom } from '../seeded-random.ts'
import { bootServer } from '../../server/support/test-server.ts'
import { openStores } from '../../../src/storage/stores.ts'

/** Short, so that the first election comes soon. */
const HEARTBEAT_MS = 20

export class DiskCluster {
  /** `stop` deletes this folder. */
  readonly folder = mkdtempSync(join(tmpdir(), 'quorate-cluster-'))
  readonly servers: MemberServer[] = []
  readonly #logs: OpenedStorage['log'][] = []
  readonly #network = realTimeNetwork()

  /** Starts a member on each directory, and resolves when all have caught up. */
  async start(directories: readonly string[]): Promise<void> {
    for (const directory of directories) this.servers.push(await this.#boot(directory))
    await Promise.all(this.servers.map((server) => server.start()))
  }

  /** Adds a learner without data. Resolves, once it has caught up, with the way it did that. */
  async join(): Promise<'replay' | 'snapshot'> {
    const name = `joined-${this.servers.length}`
    const { services, applier } = partsOf(this.servers[0]!)
    const request = { peerUrls: [`http://${name}:1`], isLearner: true }
    const { member } = await until('a new learner', () =>
      services.cluster.memberAdd(request, SERVER),
    )
    const { clusterId, members } = applier.membership
    const origin = { ok: true, type: 'joined', clusterId, memberId: member.id, members } as const
    const server = await this.#boot(join(this.folder, name), origin)
    this.servers.push(server)
    await server.start()
    return partsOf(server).applier.store.generation === 0 ? 'replay' : 'snapshot'
  }

  /** Empties every member's Raft log, as `defrag` does. */
  async eraseLogs(): Promise<void> {
    for (const [at, server] of this.servers.entries()) {
      const { upkeep, ...parts } = partsOf(server)
      const ports = { ...parts, log: this.#logs[at]!, snapshotter: upkeep.snapshotter }
      await until('an empty log', () => eraseLog(ports).then(() => true))
    }
  }

  /** Reads each member's own contents. It retries, because the leader may change under load. */
  contents(): Promise<Contents[]> {
    const contentsOf = (server: MemberServer): Promise<Contents> =>
      until('the contents of a member', () => contentsBy(callerOf(server)))
    return Promise.all(this.servers.map(contentsOf))
  }

  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()))
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #boot(directory: string, origin?: Origin): Promise<MemberServer> {
    const storage = await openStorage(directory)
    this.#logs.push(storage.log)
    const random = new SeededRandom(this.servers.length + 1)
    const timing = { heartbeatIntervalMs: HEARTBEAT_MS, electionTimeoutMs: 10 * HEARTBEAT_MS }
    return bootServer(
      storage,
      { clock: REAL_CLOCK, random, maxLearners: 2, strictReconfigCheck: false, ...timing },
      {
        origin,
        connect: (gateway, { checkpoint }) => this.#network.join(checkpoint.memberId, gateway),
      },
    )
  }
}

/** A member's view has all its parts, although its type shows only some. */
export function partsOf(server: MemberServer): ServerParts {
  return server.view as unknown as ServerParts
}

async function openStorage(directory: string): Promise<OpenedStorage> {
  const options = { onFatal: unexpectedFatal, logger: recordingLogger() }
  const place = await findDataPlace(directory, options.logger)
  if (!place.ok) throw new Error(place.message)
  const opened = await openDataDirectory(place.path, options.logger)
  if (!opened.ok) throw new Error(opened.message)
  const stores = await openStores(opened.directory, options)
  if (!stores.ok) throw new Error(stores.message)
  return stores.storage
}
