/**
 * Every member's regular check of its repository. The leader goes first:
 *
 *     leader     standing ─► watch, if it holds no number ─► next number ─► note ─► its backup starts
 *     follower   standing ─► the leader has reported its repository ─► note
 *
 * The leader takes another number every minute, so that an older copy of its data is seen to be one.
 *
 * Invariant: the cluster records the tag of an owner file before it creates the file. An owner file
 * with an unknown tag is therefore somebody else's.
 */

import type { BackupStore } from '../../backup/backup-store.ts'
import type { Position } from '../../backup/chain/position.ts'
import {
  CLAIM_TAG,
  nextOwner,
  ownershipOf,
  placeBid,
  randomToken,
  takeRepository,
  type RepositoryOwner,
  type Ownership,
} from '../../backup/ownership.ts'
import { predecessorsOf, readIntactRecord } from '../../backup/repository-record.ts'
import type { BackupClock } from '../../backup/ports.ts'
import { assert } from '../../base/assert.ts'
import { reasonOf } from '../../base/reason.ts'
import type { PlaceUse } from '../../codec/quoratepb.ts'
import type { KnownRepository } from '../../server/apply/known-repositories.ts'
import { versionOf, type MemberPort, type OtherMember, type OwnFacts } from '../ports.ts'
import { encodeOffer, offerOf } from '../restore/offer.ts'
import { targetOf } from '../restore/restore-texts.ts'
import { leaveNote, linkToPredecessor, pruneNotes } from './note-keeping.ts'
import { rememberedRepositoryId } from './old-memory.ts'
import {
  isOwnNumber,
  NO_REPOSITORY_ID,
  relativesOf,
  sharingRefusal,
  standingIn,
  type RepositoryRefusal,
} from './repository-standing.ts'
import { surveyRepository, type Survey } from './repository-survey.ts'
import { repositoryRefusalText, type RepositoryName } from './repository-texts.ts'
import { LOOK_MS, WriterWatch } from './writer-watch.ts'

export interface KeeperParts {
  readonly repository: RepositoryName
  readonly store: BackupStore
  readonly clock: BackupClock
  readonly member: MemberPort
  /** Returns the text of the member's MEMORY_FILE, if it has one. */
  readonly readMemory: () => Promise<string | undefined>
  /** Returns 16 random hex digits. */
  readonly newToken?: () => string
}

export type RepositoryState =
  /** The member waits for the leader, or for the end of a watch. */
  | { readonly kind: 'pending' }
  | { readonly kind: 'failing'; readonly reason: string; readonly isSuperseded: boolean }
  | ReadyRepository

export interface ReadyRepository {
  readonly kind: 'ready'
  readonly repositoryId: string
  readonly sharers: readonly string[]
  readonly offer: string
}

export interface RepositoryCheck {
  readonly state: RepositoryState
  /** The time until the next check, unless the facts change. */
  readonly pauseMs: number
}

/** The cluster has no quorum, or another member has just taken a number. The last state stands. */
class Unsettled extends Error {
  override readonly name = 'Unsettled'
}

const PENDING = { kind: 'pending' } as const
/** A check that finds the record unchanged costs one small read. */
const CHECK_MS = 10_000
const FOLLOWER_WRITE_INTERVALS = 6
const RETRY_MS = 250
/** The leader takes a number this often, and a member with its own folder renews its offer. */
const SURVEY_MS = 60_000
/** Writing its note again shows a follower's expired credentials, and keeps a bucket from expiring it. */
const SHARED_SURVEY_MS = 3_600_000

export class RepositoryKeeper {
  readonly #parts: KeeperParts
  #state: RepositoryState = PENDING
  #checking: Promise<RepositoryCheck> | undefined
  /** The owner when the repository was last found to be this cluster's. */
  #owner: RepositoryOwner | undefined
  #watch: WriterWatch | undefined
  /** The last survey that led to a ready repository. An empty version asks for another. */
  #surveyed = { version: '', atMs: 0, isWriter: false }
  /** The repository is free, and the leader takes it first. */
  #awaitsLeader = false
  #claimedId: string | undefined

  constructor(parts: KeeperParts) {
    this.#parts = parts
  }

  get problem(): string | undefined {
    return this.#state.kind === 'failing' ? this.#state.reason : undefined
  }

  /**
   * Returns the id of the repository, if a backup may start there. A member that becomes the leader
   * while it stops may find no quorum for a new number, and writes under that of its cluster.
   */
  writableId(isStopping: boolean): string | undefined {
    if (this.#state.kind !== 'ready') return undefined
    return this.#surveyed.isWriter || isStopping ? this.#state.repositoryId : undefined
  }

  /** Whether this member has followed a claim there. Another writer may have left files in its log. */
  hasTakenClaim(repositoryId: string): boolean {
    return this.#claimedId === repositoryId
  }

  /** Joins a check that is still running. */
  check(): Promise<RepositoryCheck> {
    return (this.#checking ??= this.#check().finally(() => (this.#checking = undefined)))
  }

  /** Rejects unless the repository is still this cluster's, and has that file. It runs before each change. */
  async admit(repositoryId: string, lastSaved: string | undefined): Promise<void> {
    const { store, member, repository } = this.#parts
    const held = this.#owner
    const { owner } = ownershipOf(await readIntactRecord(store), [])
    const facts = await member.facts()
    if (held?.id === repositoryId && isStillOwn(owner, held, facts)) {
      if (lastSaved === undefined || (await store.has(lastSaved))) return
      this.#surveyed.version = ''
      throw new Error(repositoryRefusalText({ kind: 'behind', sign: 'older' }, repository, facts))
    }
    // A superseded cluster stops serving now, and not at its next check.
    if (this.#state.kind === 'ready') await this.check()
    throw new Error(this.problem ?? `the owner of ${repository.location} has changed`)
  }

  /** Records in the cluster how far its backup has got. Resolves with false if it could not. */
  async recordSaved(repositoryId: string, { revision, timeMs }: Position): Promise<boolean> {
    const owner = this.#owner
    if (owner?.id !== repositoryId) return false
    const saved = { savedRevision: revision, savedTimeMs: timeMs }
    return this.#parts.member.useRepository({ ...holding(owner), ...saved })
  }

  async #check(): Promise<RepositoryCheck> {
    const { member } = this.#parts
    const facts = await member.facts()
    const peers = await member.peers()
    if (this.#awaitsLeader && !facts.isWriter && !isLeaderDone(peers))
      return { state: this.#state, pauseMs: RETRY_MS }
    try {
      if (!(await this.#isUnchanged(facts, peers))) {
        this.#surveyed.version = ''
        this.#awaitsLeader = false
        this.#state = await this.#examine(facts, peers)
      }
    } catch (error) {
      this.#surveyed.version = ''
      if (error instanceof Unsettled) return { state: this.#state, pauseMs: RETRY_MS }
      this.#state = { kind: 'failing', reason: reasonOf(error), isSuperseded: false }
    }
    if (this.#state.kind !== 'pending' || this.#awaitsLeader) this.#watch = undefined
    return { state: this.#state, pauseMs: this.#pauseMs(facts) }
  }

  #pauseMs({ isWriter }: OwnFacts): number {
    if (this.#state.kind === 'pending') return this.#awaitsLeader ? RETRY_MS : LOOK_MS
    const followerMs = FOLLOWER_WRITE_INTERVALS * this.#parts.store.writeIntervalMs
    return isWriter ? CHECK_MS : Math.max(CHECK_MS, followerMs)
  }

  async #isUnchanged(facts: OwnFacts, peers: readonly OtherMember[]): Promise<boolean> {
    const { store, clock, member } = this.#parts
    const held = this.#owner
    const known = knownRepository(facts, held?.id)
    if (held === undefined || known?.members.includes(facts.memberId) !== true) return false
    // Until the first snapshot is saved, only new numbers show a watcher that this cluster runs.
    if (facts.isWriter && known.savedRevision === 0) return false
    const leaderId = peers.find(({ isLeader }) => isLeader)?.backup?.placeId
    const isOwnFolder = Boolean(leaderId) && leaderId !== held.id
    const lastsMs = facts.isWriter || isOwnFolder ? SURVEY_MS : SHARED_SURVEY_MS
    const { version, atMs } = this.#surveyed
    if (version !== versionOf(facts) || clock.nowMs() - atMs >= lastsMs) return false
    const { owner } = ownershipOf(await readIntactRecord(store), [])
    const floor = { ...held, number: Math.max(held.number, known.number) }
    if (!isStillOwn(owner, floor, await member.facts())) return false
    return sharingRefusal({ facts, peers, owner }) === undefined
  }

  async #examine(before: OwnFacts, peers: readonly OtherMember[]): Promise<RepositoryState> {
    const { store, clock, member } = this.#parts
    const beganMs = clock.nowMs()
    const survey = await surveyRepository(store)
    const facts = await member.confirmedFacts()
    if (facts === undefined) throw new Unsettled()
    const expectedId = await this.#expectedId(facts)
    const standing = standingIn({
      ...survey,
      reached: before.repositories,
      facts,
      expectedId,
      peers,
    })
    if (standing.kind !== 'own' && standing.kind !== 'free')
      return this.#refuse(standing, facts, survey)

    // Members that share a repository must not each give it an id or an owner.
    this.#awaitsLeader = standing.kind === 'free' && !facts.isWriter && !isLeaderDone(peers)
    if (this.#awaitsLeader) return PENDING
    let { owner } = survey
    if (owner?.owner === facts.clusterId && !facts.isWriter) await this.#join(owner, facts)
    else {
      const rivals = standing.kind === 'free' ? standing.rivals : []
      if (!(await this.#outlast(rivals, survey, facts, beganMs))) return PENDING
      const relatives = owner === undefined ? relativesOf(survey.catalog, facts.clusterId) : []
      const formerOwners = predecessorsOf(facts.clusterId, [...rivals, ...relatives])
      await linkToPredecessor(store, survey.catalog, facts, formerOwners)
      owner = await this.#take(survey, facts, formerOwners)
    }
    await leaveNote(store, facts, owner.id)
    if (facts.isWriter) await this.#resume(facts, survey, owner)
    this.#surveyed = { version: versionOf(facts), atMs: clock.nowMs(), isWriter: facts.isWriter }
    return readyRepository(facts, { ...survey, owner })
  }

  async #expectedId({ repositories, memberId, location }: OwnFacts): Promise<string | undefined> {
    const used = repositories.find(({ members }) => members.includes(memberId))
    if (used === undefined) return rememberedRepositoryId(await this.#parts.readMemory(), location)
    return used.location === location ? used.id : undefined
  }

  async #refuse(
    refusal: RepositoryRefusal,
    facts: OwnFacts,
    { newest }: Survey,
  ): Promise<RepositoryState> {
    const { repository, member } = this.#parts
    const isSuperseded = refusal.kind === 'superseded'
    if (isSuperseded && facts.isWriter && !facts.isSuperseded) await member.setSuperseded(true)
    const state = newest.kind === 'saved' ? targetOf(newest) : undefined
    return {
      kind: 'failing',
      reason: repositoryRefusalText(refusal, repository, facts, state),
      isSuperseded,
    }
  }

  /** Resolves with true once none of the rivals has written for long enough. */
  async #outlast(
    rivals: readonly string[],
    { catalog, owner }: Survey,
    { clusterId }: OwnFacts,
    beganMs: number,
  ): Promise<boolean> {
    const { store, clock, member } = this.#parts
    if (rivals.length === 0) return true
    if (this.#watch?.clusterIds.join() !== rivals.join()) this.#watch = undefined
    const isFirst = this.#watch === undefined
    const watch = (this.#watch ??= new WriterWatch(store, rivals, beganMs))
    const result = watch.onListing(catalog.names, beganMs, clock.nowMs())
    if (result === 'live') {
      await this.#record({ placeId: owner?.id ?? NO_REPOSITORY_ID, isContested: true })
      // The next check finds the standing that follows from this.
      throw new Unsettled()
    }
    if (result === 'watching' && isFirst) {
      if (!rivals.includes(clusterId))
        await placeBid(store, catalog, { clusterId, kind: 'waiting' })
      const text = `watching ${store.location} for ${watch.seconds} s, to see that no other cluster writes there`
      await member.log('info', text)
    }
    return result === 'quiet'
  }

  /** `formerOwners` applies to a repository that has had no owner. */
  async #take(
    seen: Ownership,
    facts: OwnFacts,
    formerOwners: readonly string[],
  ): Promise<RepositoryOwner> {
    const { store, member, newToken = randomToken } = this.#parts
    const { clusterId } = facts
    const known = knownRepository(facts, seen.owner?.id)
    const planned = known?.tags.find(({ number }) => number === seen.nextNumber)?.text
    const next = {
      ...nextOwner(seen, clusterId, planned ?? newToken(), newToken()),
      ...(seen.owner === undefined && { formerOwners }),
    }
    // A cluster recognizes its first file in a repository by its id alone.
    if (seen.owner?.owner === clusterId) {
      const { placeId, tags } = holding(next)
      const held = (known?.number ?? 0) > 0 ? holding(seen.owner) : { placeId, tags: [] }
      await this.#record({ ...held, tags: [...held.tags, ...tags] })
    }
    if (!(await takeRepository(store, seen, next))) throw new Unsettled()
    this.#owner = next
    if (seen.owner?.tag === CLAIM_TAG) this.#claimedId = next.id
    await this.#record(holding(next))
    if (seen.owner?.owner !== clusterId) {
      const former = seen.owner === undefined ? '' : `, in place of cluster ${seen.owner.owner}`
      await member.log('info', `${store.location} now belongs to this cluster${former}`)
    }
    return next
  }

  async #join(owner: RepositoryOwner, facts: OwnFacts): Promise<void> {
    const known = knownRepository(facts, owner.id)
    const isRecorded = known?.members.includes(facts.memberId) && known.location === facts.location
    if (isRecorded !== true) await this.#record({ placeId: owner.id })
    this.#owner = owner
  }

  /** The leader owns its repository, so the cluster may serve. */
  async #resume(facts: OwnFacts, survey: Survey, owner: RepositoryOwner): Promise<void> {
    const { store, member } = this.#parts
    assert(owner.owner === facts.clusterId, 'only the owner of a repository prunes there')
    if (facts.isSuperseded && !(await member.setSuperseded(false))) throw new Unsettled()
    await pruneNotes(store, survey, facts, owner)
  }

  async #record(use: Partial<PlaceUse>): Promise<void> {
    if (!(await this.#parts.member.useRepository(use))) throw new Unsettled()
  }
}

function isLeaderDone(peers: readonly OtherMember[]): boolean {
  return peers.some(({ isLeader, backup }) => isLeader && Boolean(backup?.placeId))
}

function knownRepository(
  { repositories }: OwnFacts,
  id: string | undefined,
): KnownRepository | undefined {
  return repositories.find((repository) => repository.id === id)
}

function holding({ id, number, tag }: RepositoryOwner) {
  return { placeId: id, number, tags: [{ number, text: tag }] }
}

/** `held` is older than `owner`, and `facts` are newer. */
function isStillOwn(
  owner: RepositoryOwner | undefined,
  held: RepositoryOwner,
  facts: OwnFacts,
): boolean {
  if (owner?.id !== held.id || owner.owner !== held.owner || owner.number < held.number)
    return false
  const known = knownRepository(facts, held.id)
  return owner.tag === held.tag || (known !== undefined && isOwnNumber(owner, known))
}

/** `survey` was made before the member wrote its note. */
function readyRepository(
  facts: OwnFacts,
  survey: Survey & { readonly owner: RepositoryOwner },
): ReadyRepository {
  const notes = [...survey.notes, facts]
  const sharers = [...new Set(notes.map(({ name }) => name))].toSorted()
  const offer = encodeOffer(offerOf({ ...survey, notes }, facts.name))
  return { kind: 'ready', repositoryId: survey.owner.id, sharers, offer }
}
