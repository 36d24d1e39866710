/** Asks one member for a write, a linearizable read, a watch event and a lease renewal. */

import type { Request, Result } from '../../sim/check/history.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { ChaosClient } from '../client.ts'
import type { Duty } from '../ports.ts'
import type { Recorder } from '../recorder.ts'
import type { WatchRecorder } from '../watch-recorder.ts'

const CALL_TIMEOUT_MS = 5000
const TTL_SECONDS = 600
/** Above the IDs of the load's leases. */
const FIRST_ID = 1_000_000

export class MemberProbe {
  readonly #recorder: Recorder
  readonly #watches: WatchRecorder
  #nextId = FIRST_ID

  constructor(recorder: Recorder, watches: WatchRecorder) {
    this.#recorder = recorder
    this.#watches = watches
  }

  /** A failed attempt continues with the step that failed, as a client would. */
  dutyTo(member: ClusterMember): Duty {
    let revision = 0
    let lease = 0n
    const steps = [
      async () => {
        const put = { type: 'put', key: `/probe/${this.#nextId++}`, value: 'probe' } as const
        revision = (await this.#ask(member, put)).revision
      },
      () => this.#ask(member, { type: 'range', key: '/probe' }),
      () => this.#watches.reach([member], revision, CALL_TIMEOUT_MS),
      () => {
        lease = BigInt(this.#nextId++)
        return this.#ask(member, { type: 'lease-grant', lease, ttl: TTL_SECONDS })
      },
      () => this.#ask(member, { type: 'lease-keep-alive', lease }),
    ]
    const attempt = async (): Promise<void> => {
      for (; steps[0] !== undefined; void steps.shift()) await steps[0]()
    }
    return { party: `a client of ${member.name}`, attempt }
  }

  async #ask(
    member: ClusterMember,
    request: Request,
  ): Promise<{ readonly revision: number; readonly result: Result }> {
    const client = new ChaosClient(member.endpoint, member)
    const recorder = this.#recorder
    const outcome = await recorder.perform('probe', member.name, client, request, CALL_TIMEOUT_MS)
    client.close()
    if (outcome.type === 'ok') return outcome
    throw new Error(`${request.type}: ${outcome.error ?? 'no response'}`)
  }
}
