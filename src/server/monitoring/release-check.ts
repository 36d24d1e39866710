/** Logs a member whose release is too old to share a cluster with another. It changes nothing. */

import type { Logger } from '../../base/ports.ts'
import { isTooOld, RELEASE_GAP_ADVICE } from '../../base/release-gap.ts'
import type { MemberId } from '../../raft/types.ts'

export interface ReleaseCheckPorts {
  readonly release: string
  readonly members: () => readonly { readonly id: MemberId; readonly name: string }[]
  /** Undefined for this member, and for one that is not connected. */
  readonly activeSinceMs: (id: MemberId) => number | undefined
  /** Resolves with undefined if the member does not respond. Never rejects. */
  readonly releaseOf: (id: MemberId) => Promise<string | undefined>
  readonly logger: Logger
}

/** A member that is starting or busy may not respond at first. */
const TRIES_MAX = 30

interface Connection {
  readonly sinceMs: number
  triesLeft: number
  isAsking: boolean
}

export class ReleaseCheck {
  readonly #ports: ReleaseCheckPorts
  #connections = new Map<MemberId, Connection>()

  constructor(ports: ReleaseCheckPorts) {
    this.#ports = ports
  }

  /** Asks each member once per connection, because only a restart changes its release. */
  tick(): void {
    const before = this.#connections
    this.#connections = new Map()
    for (const { id, name } of this.#ports.members()) {
      const sinceMs = this.#ports.activeSinceMs(id)
      if (sinceMs === undefined) continue
      const known = before.get(id)
      const connection =
        known?.sinceMs === sinceMs ? known : { sinceMs, triesLeft: TRIES_MAX, isAsking: false }
      this.#connections.set(id, connection)
      if (connection.triesLeft > 0 && !connection.isAsking) void this.#ask(id, name, connection)
    }
  }

  async #ask(id: MemberId, name: string, connection: Connection): Promise<void> {
    const { release: own, releaseOf, logger } = this.#ports
    connection.isAsking = true
    const release = await releaseOf(id)
    connection.isAsking = false
    connection.triesLeft = release === undefined ? connection.triesLeft - 1 : 0
    if (release === undefined) return
    const fields = { member: name, 'member-id': id, release, 'local-release': own }
    if (isTooOld(release, own))
      logger.warn(`member ${name} is too old for this one: ${RELEASE_GAP_ADVICE}`, fields)
    else if (isTooOld(own, release))
      logger.warn(`this member is too old for member ${name}: ${RELEASE_GAP_ADVICE}`, fields)
  }
}
