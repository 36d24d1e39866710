/** Finds out which cluster a member with an empty data directory founds or joins. */

import { randomUUID } from 'node:crypto'
import type { Logger } from '../base/ports.ts'
import type { Config } from '../config/config.ts'
import type { NewcomerListener } from '../peer/newcomer-listener.ts'
import type { Checkpoint } from '../server/apply/checkpoint.ts'
import { FoundingWitness, restoredHashOf } from '../server/bootstrap/founding-witness.ts'
import type { SearchResult } from '../server/bootstrap/member-search.ts'
import { resolveOrigin, type Origin } from '../server/bootstrap/origin.ts'
import { Rejoin } from '../server/bootstrap/rejoin.ts'
import type { Seed } from '../server/bootstrap/seed.ts'
import { NOT_READY } from '../server/cluster/peers.ts'
import { delay } from '../server/turn.ts'
import type { Addresses } from './addresses.ts'
import type { Surroundings } from './surroundings.ts'

/** The pause between two rounds of polling the other members. */
const REJOIN_PAUSE_MS = 250
const COMPARE_TIMEOUT_MS = 1000

export class OriginSearch {
  /** Answers other members that ask whether this one has data. */
  readonly witness = new FoundingWitness(randomUUID())
  readonly #surroundings: Surroundings
  readonly #logger: Logger
  readonly #abort = new AbortController()
  #listener: NewcomerListener | undefined
  #origin: Promise<Origin> | undefined

  constructor(surroundings: Surroundings, logger: Logger) {
    this.#surroundings = surroundings
    this.#logger = logger
  }

  /** Searches only once. With a seed, it may also create the data directory. */
  find(addresses: Addresses): Promise<Origin> {
    return (this.#origin ??= this.#find(addresses))
  }

  async #find(addresses: Addresses): Promise<Origin> {
    const found = await this.#discoverMembers(addresses.config)
    if (!found.ok) return found
    const { config } = found
    const origin = await this.#resolve(addresses, config)
    // A standby's seed has checked the backup before it filled the directory.
    if (config.standbyOf !== undefined) return origin
    if (!origin.ok || origin.type === 'joined' || config.backup?.restoresIfEmpty !== false) {
      return origin
    }
    const { refusalToFound } = await import('../recovery/backup-seed.ts')
    const message = await refusalToFound(config.backup, origin, this.#surroundings.query)
    return message === undefined ? origin : { ok: false, message }
  }

  async #resolve(addresses: Addresses, config: Config): Promise<Origin> {
    const { query, resolve, newcomers } = this.#surroundings
    const pause = async (): Promise<boolean> => {
      await delay(REJOIN_PAUSE_MS)
      return !this.#abort.signal.aborted
    }
    const ports = { query, resolve, pause, logger: this.#logger }
    const seed = await this.#seedOf(config)
    const mayRejoin = config.rejoinAfterLoss && newcomers !== undefined
    if (seed === undefined && !mayRejoin) return resolveOrigin(config, ports)
    const { witness } = this
    const opened = await newcomers?.listenForNewcomers(addresses, async (question) =>
      question.type === 'founding' ? witness.answer(question) : NOT_READY,
    )
    if (opened?.ok === false) return opened
    this.#listener = opened?.listener
    const ask = newcomers?.ask ?? (async () => undefined)
    return new Rejoin(config, { ...ports, ask, witness, seed }).resolve()
  }

  /** Returns the data that a new cluster starts with, if the settings name any. */
  async #seedOf(config: Config): Promise<Seed | undefined> {
    if (config.standbyOf !== undefined) {
      const { MemberStandby } = await import('../recovery/member-standby.ts')
      const standby = new MemberStandby(config, config.standbyOf, this.#logger)
      return standby.seed(this.#abort.signal, this.#surroundings.query)
    }
    if (config.backup?.restoresIfEmpty !== true) return undefined
    const { backupSeed } = await import('../recovery/backup-seed.ts')
    return backupSeed(config, config.backup, this.#logger)
  }

  /**
   * Returns a sentence if another founder was restored from other data. Call it while the witness
   * is reachable, so that one of two members that start at once sees the other.
   */
  async compareRestores(checkpoint: Checkpoint): Promise<string | undefined> {
    const { clusterId, memberId, membership } = checkpoint
    const restoredHash = restoredHashOf(checkpoint)
    if (restoredHash === undefined) return undefined
    const compare = async (url: string, hash: number): Promise<'equal' | 'differs' | undefined> => {
      const question = { type: 'restored', clusterId, restoredHash: hash } as const
      const answer = await this.#surroundings.newcomers?.ask(url, question, COMPARE_TIMEOUT_MS)
      if (answer?.type !== 'restored') return undefined
      return answer.differs ? 'differs' : 'equal'
    }
    const others = membership.members.filter(({ id }) => id !== memberId)
    const asked = others.flatMap(({ name, peerUrls }) =>
      peerUrls.map(async (url) => {
        if ((await compare(url, restoredHash)) !== 'differs') return undefined
        // Releases up to 0.3.0 start the state hash at 0, and later ones at a checksum of the keys.
        if (checkpoint.stateHash === 0) return otherRestore('this member', name)
        const oldHash = restoredHashOf({ ...checkpoint, stateHash: 0 }) ?? restoredHash
        if ((await compare(url, oldHash)) === 'equal') return otherRestore(name, 'this member')
        return `this member and ${name} were restored from different data: restore all from one file, with one --bump-revision`
      }),
    )
    return (await Promise.all(asked)).find((sentence) => sentence !== undefined)
  }

  /** Stops searching, and frees the peer ports for the transport. */
  async close(): Promise<void> {
    const listener = this.#listener
    this.#listener = undefined
    this.#abort.abort()
    await listener?.close()
  }

  /** Returns the settings with the initial members filled in by discovery, if that is configured. */
  async #discoverMembers(config: Config): Promise<SearchResult> {
    if (config.discovery === undefined) return { ok: true, config }
    const { findMembers } = await import('../server/bootstrap/member-search.ts')
    const { resolve } = this.#surroundings
    return findMembers(config, { resolve, signal: this.#abort.signal, logger: this.#logger })
  }
}

/** A member of 0.3.0 has no checksum of its keys, so the data may differ too. */
function otherRestore(older: string, newer: string): string {
  return (
    `${older} was restored by release 0.3.0 or earlier, and ${newer} by a later one, or they were ` +
    'restored from different data: restore all with one release, from one file, with one --bump-revision'
  )
}
