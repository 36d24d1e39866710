/**
 * Where a member without data comes from when it may have had some: --rejoin-after-loss.
 *
 *     all others are new as well ──────────► founds the cluster with them
 *     one of them founded it with this one ► founds it, too
 *     the cluster knows it by name ────────► has itself taken out, and in again as a learner
 *     else ────────────────────────────────► asks again
 *
 * Why it waits for all others before it founds: its id follows from its URLs. If it had been at
 * work under that id, it could vote what it has acknowledged out of existence, and who is silent may
 * be the one that knows. All are new in one moment when each says so twice; then nothing that this
 * id has ever promised is left anywhere.
 *
 * Why a new id is safe: the old one is removed through the leader's log, for which a majority
 * without it is needed, and a removed id never comes back. The new one has no vote until it has
 * caught up. While too many have lost their data there is no majority, so nothing happens.
 */

import type { NewcomerAnswer, NewcomerQuestion } from '../../peer/newcomer-codec.ts'
import type { MemberId } from '../../raft/types.ts'
import type { InitialMember } from '../../config/initial-cluster.ts'
import type { FoundingWitness } from './founding-witness.ts'
import {
  addHint,
  advertisingProblem,
  founding,
  type Origin,
  type OriginConfig,
  type OriginPorts,
  type RemoteCluster,
} from './origin.ts'
import { leadToSame } from './peer-places.ts'

/** Undefined when no answer came. Never rejects. */
export type AskAsNewcomer = (
  url: string,
  question: NewcomerQuestion,
  timeoutMs: number,
) => Promise<NewcomerAnswer | undefined>

export interface RejoinPorts extends OriginPorts {
  readonly ask: AskAsNewcomer
  readonly witness: FoundingWitness
}

type Founding = ReturnType<typeof founding>

/** What one of the others says of itself. */
interface Sight {
  readonly url: string
  readonly answer: Extract<NewcomerAnswer, { type: 'founding' }>
}

const LOOK_TIMEOUT_MS = 1000
const QUERY_TIMEOUT_MS = 5000
/** Two entries are to be committed, and the leader may change meanwhile. */
const READMISSION_TIMEOUT_MS = 20_000
/** Between two lines about what is waited for, in rounds. */
const TELL_ROUNDS = 40

export class Rejoin {
  readonly #config: OriginConfig
  readonly #ports: RejoinPorts
  /** Under which the cluster has known this member, as far as it has said so. */
  #formerId: MemberId | undefined
  #toldReason = ''

  constructor(config: OriginConfig, ports: RejoinPorts) {
    this.#config = config
    this.#ports = ports
  }

  async resolve(): Promise<Origin> {
    const { name, initialCluster, initialClusterToken, initialClusterState } = this.#config
    if (!initialCluster.ok) return initialCluster
    const problem = await advertisingProblem(initialCluster, this.#ports.resolve)
    if (problem !== undefined) return { ok: false, message: problem }
    const founded = founding(name, initialCluster.members, initialClusterToken)
    const mayFound = initialClusterState === 'new'
    this.#ports.witness.watch(() => ({ clusterId: founded.clusterId, isNew: mayFound }))
    const others = initialCluster.members.filter((member) => member.name !== name)
    let before: readonly string[] = []
    for (let round = 0; ; round++) {
      const sights = await this.#lookAt(others, founded.clusterId)
      const founders = foundersAmong(sights, others.length, this.#ports.witness.nonce)
      const wereNew = founders !== undefined && founders.join() === before.join()
      if (mayFound && (wereNew || sights.some(({ answer }) => answer.knowsAsker))) {
        this.#ports.witness.onFounded(founders ?? [])
        return founded
      }
      before = founders ?? []
      const atWork = sights.filter(({ answer }) => !answer.isNew)
      const origin = await this.#returnTo(atWork, founded)
      if (origin !== undefined) return origin
      if (round % TELL_ROUNDS === 1) this.#tellWait(others, sights)
      if (!(await this.#ports.pause())) return { ok: false, message: 'the start was given up' }
    }
  }

  /** What those members say that answer. */
  async #lookAt(others: readonly InitialMember[], clusterId: string): Promise<Sight[]> {
    const { ask, witness } = this.#ports
    const question = { type: 'founding', clusterId, nonce: witness.nonce } as const
    const urls = others.flatMap(({ peerUrls }) => peerUrls)
    const answers = await Promise.all(urls.map((url) => ask(url, question, LOOK_TIMEOUT_MS)))
    const seen = new Map<string, Sight>()
    for (const [i, url] of urls.entries()) {
      const answer = answers[i]
      // A member may have several URLs; one process counts once.
      if (answer?.type === 'founding') seen.set(answer.nonce, { url, answer })
    }
    return [...seen.values()]
  }

  /** Into the cluster of one of them that is at work. */
  async #returnTo(atWork: readonly Sight[], founded: Founding): Promise<Origin | undefined> {
    const { query } = this.#ports
    const { peerUrls = [] } = founded.members.find(({ id }) => id === founded.memberId) ?? {}
    let strangers = 0
    for (const { url } of atWork) {
      const described = await query(url, QUERY_TIMEOUT_MS)
      if (!described.ok) continue
      const { cluster } = described
      const former = await this.#formerIn(cluster, founded.memberId, peerUrls)
      if (former === undefined) {
        strangers++
        continue
      }
      if (former.isExpected && (await this.#isNewToAll(cluster, former.id))) {
        return joined(cluster, former.id)
      }
      const { id: formerId } = former
      const { name } = this.#config
      const question = { type: 'readmission', formerId, name, peerUrls } as const
      const answer = await this.#ports.ask(url, question, READMISSION_TIMEOUT_MS)
      if (answer?.type !== 'readmitted') {
        this.#tellRefusal(url, formerId, answer?.type === 'refused' ? answer.reason : 'no answer')
        continue
      }
      const after = await query(url, QUERY_TIMEOUT_MS)
      if (!after.ok) continue // asked again, it replaces the one that has just been added
      return joined(after.cluster, answer.memberId)
    }
    const isUnknown = strangers > 0 && strangers === atWork.length
    return isUnknown ? { ok: false, message: this.#unknownMessage(peerUrls) } : undefined
  }

  /**
   * Whether each other member says that this one has never been at work. Who lags may not have heard of
   * it, and could lead with its vote, without what it had acknowledged.
   */
  async #isNewToAll({ members }: RemoteCluster, id: MemberId): Promise<boolean> {
    const urlsOfOthers = members.filter((one) => one.id !== id).map(({ peerUrls }) => peerUrls)
    const areSure = await Promise.all(
      urlsOfOthers.map(async (urls) => {
        const { query } = this.#ports
        const answers = await Promise.all(urls.map((url) => query(url, QUERY_TIMEOUT_MS)))
        const known = answers.flatMap((answer) => (answer.ok ? answer.cluster.members : []))
        const views = known.filter((one) => one.id === id)
        return views.length > 0 && views.every(({ name }) => name === '')
      }),
    )
    return areSure.every(Boolean)
  }

  /** The id under which the cluster knows this member. */
  async #formerIn(
    { members, removed = [] }: RemoteCluster,
    foundingId: MemberId,
    peerUrls: readonly string[],
  ): Promise<{ readonly id: MemberId; readonly isExpected: boolean } | undefined> {
    for (const { id, name, isLearner, peerUrls: known } of members) {
      if (!(await leadToSame(peerUrls, known, this.#ports.resolve))) continue
      // A voter that was added and has never been at work: the cluster may not go on without it.
      this.#formerId = id
      return { id, isExpected: name === '' && !isLearner }
    }
    // It was taken out, and whoever was to take it in again is gone.
    const id = [this.#formerId, foundingId].find(
      (one) => one !== undefined && removed.includes(one),
    )
    return id === undefined ? undefined : { id, isExpected: false }
  }

  #unknownMessage(peerUrls: readonly string[]): string {
    const { name } = this.#config
    const hint = addHint(name, [{ name, peerUrls }])
    return `${name} is not a member of the cluster that answers: ${hint}`
  }

  /** Once for each reason: it is asked for several times a second. */
  #tellRefusal(address: string, formerId: MemberId, reason: string): void {
    if (reason === this.#toldReason) return
    this.#toldReason = reason
    this.#ports.logger.warn('this member has no data, and the cluster has not replaced it yet', {
      'former-member-id': formerId,
      address,
      reason,
    })
  }

  #tellWait(others: readonly InitialMember[], sights: readonly Sight[]): void {
    const answering = sights.map(({ url }) => url)
    const silent = others.filter(({ peerUrls }) => !peerUrls.some((url) => answering.includes(url)))
    if (silent.length === 0) return
    this.#ports.logger.warn(
      'this member has no data: it waits for all others, to found a cluster, or for a majority of ' +
        'one that knows it',
      { silent: silent.map(({ name }) => name) },
    )
  }
}

/** The processes of all others, if each of them is new. */
function foundersAmong(
  sights: readonly Sight[],
  count: number,
  own: string,
): readonly string[] | undefined {
  const areNew = sights.length === count && sights.every(({ answer }) => answer.isNew)
  const nonces = sights.map(({ answer }) => answer.nonce).toSorted()
  return areNew && !nonces.includes(own) ? nonces : undefined
}

function joined({ clusterId, members }: RemoteCluster, memberId: MemberId): Origin {
  return { ok: true, type: 'joined', clusterId, memberId, members }
}
