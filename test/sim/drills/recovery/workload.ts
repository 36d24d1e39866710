/** A client that changes keys, leases and users at any member that serves. */

import { keyFromBytes } from '../../../../src/base/key.ts'
import { CallError } from '../../../../src/client/transport/client-call.ts'
import type { Serving } from './member-run.ts'
import type { Site } from './site.ts'
import type { Stage } from './stage.ts'

const CHANGES = { put: 50, delete: 8, grant: 8, revoke: 4, users: 3, compact: 1 }
const KEYS = 12
/** Some leases expire within a drill, and some outlast it. */
const TTLS = [5, 30, 3600]
const LEASES_MAX = 6
const USERS_MAX = 4

export class Workload {
  isPaused = false
  readonly #stage: Stage
  readonly #site: Site
  #isStopped = false

  constructor(stage: Stage, site: Site) {
    this.#stage = stage
    this.#site = site
    void this.#run()
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Makes one change, which may fail like any call. */
  async change(kind: keyof typeof CHANGES): Promise<void> {
    const members = this.#site.machines.flatMap(({ serving }) => serving ?? [])
    if (members.length === 0) return
    try {
      await this.#send(kind, this.#stage.noise.pick(members))
      if (kind === 'put') this.#site.events.onServed(this.#site)
    } catch (error) {
      if (!(error instanceof CallError)) throw error
      if (error.message.includes('corrupt cluster')) this.#site.events.onFenced(this.#site)
    }
  }

  async #run(): Promise<void> {
    const stage = this.#stage
    while (!this.#isStopped) {
      if (!this.isPaused) await this.change(stage.noise.weighted(CHANGES))
      const { serving, volume } = this.#site.leader ?? {}
      if (serving) volume?.generation?.observe(serving.server.view.applier, stage.nowMs)
      await stage.outside.sleep(stage.noise.uniform(50, 1000))
    }
  }

  #send(kind: keyof typeof CHANGES, member: Serving): Promise<unknown> {
    const { noise } = this.#stage
    const { client, server } = member
    const { store, leases } = server.view.applier
    const ids = Array.from(leases.all(), ({ id }) => id)
    const key = keyFromBytes(Buffer.from(`key ${noise.below(KEYS)}`))
    if (kind === 'delete') return client.kv.deleteRange({ key })
    if (kind === 'users') return this.#changeUsers(member)
    if (kind === 'compact')
      return client.kv.compact({ revision: store.currentRevision - noise.below(20) })
    if (kind === 'grant' && ids.length < LEASES_MAX)
      return client.lease.leaseGrant({
        id: BigInt(`0x1${this.#stage.hex(12)}`),
        ttl: noise.pick(TTLS),
      })
    if (kind === 'revoke' && ids.length > 0)
      return client.lease.leaseRevoke({ id: noise.pick(ids) })
    const value = Buffer.from(`${this.#site.name} ${this.#stage.hex(8)}`)
    const lease = ids.length > 0 && noise.oneIn(4) ? noise.pick(ids) : 0n
    return client.kv.put({ key, value, lease })
  }

  #changeUsers({ client: { auth }, server }: Serving): Promise<unknown> {
    const { noise } = this.#stage
    const { enabled, users } = server.view.applier.auth.state()
    const options = { noPassword: true }
    const root = users.find(({ name }) => name === 'root')
    const others = users.filter((user) => user !== root)
    if (root === undefined) return auth.userAdd({ name: 'root', options })
    if (root.roles.length === 0) return auth.userGrantRole({ user: 'root', role: 'root' })
    if (noise.oneIn(3)) return enabled ? auth.authDisable({}) : auth.authEnable({})
    if (others.length >= USERS_MAX) return auth.userDelete({ name: noise.pick(others).name })
    return auth.userAdd({ name: `user-${this.#stage.hex(8)}`, options })
  }
}
