/** A cluster under measurement: member processes on one machine, all with etcd's default settings. */

import { assert } from '../../src/base/assert.ts'
import { until } from '../../test/support/until.ts'
import { callOnce } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { readField } from '../load-generator/protobuf.ts'
import { newPlace, ServerProcess } from './server-process.ts'
import type { Endpoint, Place, Server, Target, Usage } from './server-process.ts'

const leaderTimeoutMs = 30_000

export class ServerCluster implements Server {
  readonly members: readonly ServerProcess[]
  #endpoints: readonly Endpoint[] = []

  private constructor(members: readonly ServerProcess[]) {
    this.members = members
  }

  /**
   * Resolves when all members are ready and agree on a leader. `relay` returns the port at which the
   * others reach a member's peer port.
   */
  static async start(
    target: Target,
    parentDir: string,
    nodes: number,
    relay?: (peerPort: number) => Promise<number>,
  ): Promise<ServerCluster> {
    const places: Place[] = []
    for (let n = 1; n <= nodes; n++) {
      const place = await newPlace(`bench${n}`, parentDir)
      places.push(
        relay === undefined ? place : { ...place, relayPort: await relay(place.peerPort) },
      )
    }
    return ServerCluster.of(places.map((place) => new ServerProcess(target, place, places)))
  }

  /** Like `start`, for members that the caller has just started. */
  static async of(members: readonly ServerProcess[]): Promise<ServerCluster> {
    const cluster = new ServerCluster(members)
    try {
      await Promise.all(members.map((member) => member.ready()))
      const leader = await cluster.leader()
      const others = members.filter((member) => member !== leader)
      cluster.#endpoints = [leader, ...others].flatMap((member) => member.endpoints)
    } catch (error) {
      await cluster.stop()
      throw error
    }
    return cluster
  }

  /** The initial leader comes first. */
  get endpoints(): readonly Endpoint[] {
    return this.#endpoints
  }

  /** Returns the total CPU time of all members, and the memory of the largest. */
  usage(): Usage {
    const usages = this.members.map((member) => member.usage())
    return {
      cpuSeconds: usages.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0),
      rssBytes: Math.max(...usages.map(({ rssBytes }) => rssBytes)),
    }
  }

  async stop(): Promise<void> {
    // Stop them all at once, because a leader would wait for members that have already exited.
    await Promise.all(this.members.map((member) => member.stop()))
  }

  /** Resolves with the leader once all members agree on it. */
  async leader(): Promise<ServerProcess> {
    const connections = await Promise.all(
      this.members
        .flatMap(({ endpoints }) => endpoints)
        .map(({ host, port, certificate }) => GrpcConnection.connect(host, port, certificate)),
    )
    const agreed = async () => {
      const views = await Promise.all(connections.map(viewOf))
      return this.members.find((_, i) => views.every(({ leader }) => leader === views[i]!.member))
    }
    try {
      return await until('one leader', agreed, leaderTimeoutMs)
    } finally {
      for (const connection of connections) connection.close()
    }
  }
}

/** A member's id, and that of the leader it knows (0 for none), as rounded 64-bit numbers. */
async function viewOf(
  connection: GrpcConnection,
): Promise<{ readonly member: number; readonly leader: number }> {
  const status = await callOnce(connection, '/etcdserverpb.Maintenance/Status', Buffer.alloc(0))
  const header = readField(status.message, 1)[0]
  assert(Buffer.isBuffer(header), 'a status has a header')
  const member = Number(readField(header, 2)[0])
  return { member, leader: Number(readField(status.message, 4)[0] ?? 0) }
}
