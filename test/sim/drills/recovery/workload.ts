/** A client that changes keys, leases and users at any member that serves. */

import { keyFromBytes } from '../../../../src/base/key.ts'
import { CallError } from '../../../../src/client/client-call.ts'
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
      await this.#send(kind, this.#stage.random.pick(members))
    } catch (error) {
      if (!(error instanceof CallError)) throw error
    }
  }

  async #run(): Promise<void> {
    const stage = this.#stage
    while (!this.#isStopped) {
      if (!this.isPaused) await this.change(stage.random.weighted(CHANGES))
      const { serving, volume } = this.#site.leader ?? {}
      if (serving) volume?.generation?.observe(serving.server.view.applier, stage.nowMs)
      await stage.pass(0.05, 1)
    }
  }

  #send(kind: keyof typeof CHANGES, member: Serving): Promise<unknown> {
    const { random } = this.#stage
    const { client, server } = member
    const { store, leases } = server.view.applier
    const ids = Array.from(leases.all(), ({ id }) => id)
    const key = keyFromBytes(Buffer.from(`key ${random.below(KEYS)}`))
    if (kind === 'delete') return client.kv.deleteRange({ key })
    if (kind === 'users') return this.#changeUsers(member)
    if (kind === 'compact')
      return client.kv.compact({ revision: store.currentRevision - random.below(20) })
    if (kind === 'grant' && ids.length < LEASES_MAX)
      return client.lease.leaseGrant({
        id: BigInt(`0x1${this.#stage.hex(12)}`),
        ttl: random.pick(TTLS),
      })
    if (kind === 'revoke' && ids.length > 0)
      return client.lease.leaseRevoke({ id: random.pick(ids) })
    const value = Buffer.from(`${this.#site.name} ${this.#stage.hex(8)}`)
    const lease = ids.length > 0 && random.oneIn(4) ? random.pick(ids) : 0n
    return client.kv.put({ key, value, lease })
  }

  #changeUsers({ client: { auth }, server }: Serving): Promise<unknown> {
    const { random } = this.#stage
    const { enabled, users } = server.view.applier.auth.state()
    const options = { noPassword: true }
    const root = users.find(({ name }) => name === 'root')
    const others = users.filter((user) => user !== root)
    if (root === undefined) return auth.userAdd({ name: 'root', options })
    if (root.roles.length === 0) return auth.userGrantRole({ user: 'root', role: 'root' })
    if (random.oneIn(3)) return enabled ? auth.authDisable({}) : auth.authEnable({})
    if (others.length >= USERS_MAX) return auth.userDelete({ name: random.pick(others).name })
    return auth.userAdd({ name: `user-${this.#stage.hex(8)}`, options })
  }
}
