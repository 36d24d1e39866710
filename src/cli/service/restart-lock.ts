/**
 * Lets the instances of a service restart one at a time. The lock's keys are beside the entries, so
 * the right to register covers them:
 *
 *     /skydns/local/skydns/web/.restart/694d81417acd4756.disabled
 *
 * Each is a mark, which schemas, quotas and DNS leave alone. It marks no instance, because no name
 * has the label `.restart`. Its value is an empty object, because CoreDNS needs JSON there.
 */

import { markKeyOf } from '../../base/mark-keys.ts'
import { reasonOf } from '../../base/reason.ts'
import { Claim, claimParts, type ClaimParts } from '../../client/locks/claim.ts'
import { KeptLease } from '../../client/leases/kept-lease.ts'
import { retrying } from '../../client/retries/retries.ts'
import { unlessAborted } from '../../client/time/signals.ts'
import type { Invocation } from '../syntax/command-spec.ts'
import { bytesOfText, keyOfText } from '../process/raw-text.ts'
import { randomTurn, type Rollout } from '../run/rollout.ts'

const SPLAY_MS = 30_000

export class RestartLock {
  readonly #parts: ClaimParts
  readonly #name: string
  readonly #ttl: number
  readonly #report: (text: string) => void

  /** A holder that dies blocks the others for `ttl` seconds. */
  constructor(
    { client, options }: Pick<Invocation, 'client' | 'options'>,
    instanceKey: string,
    ttl: number,
    report: (text: string) => void,
  ) {
    // The follower reports outages.
    this.#parts = claimParts(client, options.callTimeoutMs, () => undefined)
    this.#name = instanceKey.replace(/[^/]+$/, '.restart')
    this.#ttl = ttl
    this.#report = report
  }

  /** Waits through outages. A user who may register, but not read, gets a random turn instead. */
  async take(signal: AbortSignal): ReturnType<Rollout['takeTurn']> {
    try {
      let claim: Claim | undefined
      while (claim === undefined) claim = await this.#queue(signal)
      return claim.release.bind(claim)
    } catch (error) {
      signal.throwIfAborted()
      this.#report(`cannot lock ${this.#name}, so it restarts at a random time: ${reasonOf(error)}`)
      return randomTurn(SPLAY_MS, signal)
    }
  }

  /** Returns undefined if it loses its place, as in a long outage. */
  async #queue(signal: AbortSignal): Promise<Claim | undefined> {
    const { client } = this.#parts
    const grant = () => unlessAborted(client.lease.leaseGrant({ ttl: this.#ttl }), signal)
    const lease = await retrying(client, () => KeptLease.grant(this.#parts, grant), { signal })
    const claim = new Claim(this.#parts, keyOfText(this.#name), lease, markKeyOf(''))
    try {
      await unlessAborted(claim.acquire({ value: bytesOfText('{}') }), signal)
      return claim
    } catch (error) {
      const isLost = lease.signal.aborted
      await claim.release()
      if (isLost && !signal.aborted) return undefined
      throw error
    }
  }
}
