/**
 * Every member's regular check of its place. The leader goes first:
 *
 *     leader     standing ─► no other writer? ─► record ─► note ─► memory ─► its backup starts
 *     follower                       the leader has reported its place ─► standing ─► note ─► memory
 *
 * Invariant: nothing is written before the member knows that the place is its cluster's, and that no
 * copy of that cluster is writing there. Under a leader of release 0.4.0, a follower writes its note.
 */

import type { BackupStore } from '../../backup/backup-store.ts'
import { headOf } from '../../backup/chain/catalog.ts'
import { noteName } from '../../backup/chain/history-names.ts'
import { memberNoteName, writeNote, type MemberNote } from '../../backup/member-notes.ts'
import {
  newPlaceId,
  readPlaceRecord,
  writePlaceRecord,
  type PlaceRecord,
} from '../../backup/place-record.ts'
import type { BackupClock } from '../../backup/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import { findLiveWriter } from './live-writer.ts'
import { encodeOffer, offerOf } from '../restore/offer.ts'
import {
  locationKeyOf,
  recallPlace,
  rememberPlace,
  withPlaceId,
  type PlaceMemory,
} from './place-memory.ts'
import {
  NO_RECORD,
  peerRefusal,
  standingIn,
  type Evidence,
  type PlaceRefusal,
  type Standing,
} from './place-standing.ts'
import { surveyPlace, type Survey } from './place-survey.ts'
import { placeRefusalText, type PlaceName } from './place-texts.ts'
import {
  versionOf,
  type OwnFacts,
  type MemberPort,
  type MemoryFile,
  type OtherMember,
} from '../ports.ts'

export interface KeeperParts {
  readonly place: PlaceName
  readonly store: BackupStore
  readonly clock: BackupClock
  readonly member: MemberPort
  readonly memory: MemoryFile
  /** Returns 16 random hex digits. */
  readonly newPlaceId?: () => string
}

export type PlaceState =
  /** The member waits for the leader. */
  | { readonly kind: 'pending' }
  /** The place has no record yet, because the leader's release writes none. */
  | { readonly kind: 'unrecorded' }
  | { readonly kind: 'failing'; readonly reason: string }
  | ReadyPlace

export interface ReadyPlace {
  readonly kind: 'ready'
  readonly placeId: string
  readonly sharers: readonly string[]
  readonly offer: string
}

export interface PlaceCheck {
  readonly state: PlaceState
  readonly isSoleWriter: boolean
  readonly contestedId: string | undefined
  /** The time until the next check, unless the facts change. */
  readonly pauseMs: number
}

type Admitted = Exclude<Standing, PlaceRefusal>

const PENDING = { kind: 'pending' } as const
/** A check that finds the record unchanged costs one small read. */
const CHECK_MS = 10_000
const CHECK_WRITE_INTERVALS = 6
/** Writing the files again shows expired credentials, and keeps a bucket from expiring them. */
const SURVEY_MS = 3_600_000
/** The leader's check of a restore needs a recent offer from a member with a place of its own. */
const OFFER_MS = 60_000
const PEER_POLL_MS = 250
/** A member may win an election this long before it has started its jobs, and reports no backup until then. */
const JOBS_START_MS = 3000

export class PlaceKeeper {
  #state: PlaceState = PENDING
  readonly #parts: KeeperParts
  #memory: PlaceMemory | undefined
  /** This process, or another member, has seen that no copy of the cluster writes the backup. */
  #isSoleWriter = false
  #surveyed = { version: '', atMs: 0 }
  /** The time at which this process last wrote the record. */
  #recordMs = -Infinity
  /** The time since which the leader has responded without a report of its backup. */
  #unreportedSinceMs: number | undefined

  constructor(parts: KeeperParts) {
    this.#parts = parts
  }

  /** The id of the place, while a backup may start there. */
  get writableId(): string | undefined {
    return this.#state.kind === 'ready' && this.#isSoleWriter ? this.#state.placeId : undefined
  }

  get problem(): string | undefined {
    return this.#state.kind === 'failing' ? this.#state.reason : undefined
  }

  /** Calls must not overlap. */
  async check(): Promise<PlaceCheck> {
    const { member, store, clock } = this.#parts
    const facts = await member.facts()
    const peers = await member.peers()
    this.#isSoleWriter ||= peers.some(({ backup }) => backup?.isSoleWriter === true)
    if (isLeaderUnreported(peers)) this.#unreportedSinceMs ??= clock.nowMs()
    else this.#unreportedSinceMs = undefined
    let pauseMs = PEER_POLL_MS
    if (facts.isWriter || this.#isSoleWriter || this.#hasOlderLeader) {
      this.#state = await this.#examine(facts, peers).catch((error: unknown): PlaceState => ({
        kind: 'failing',
        reason: reasonOf(error),
      }))
      const usualMs = Math.max(CHECK_MS, CHECK_WRITE_INTERVALS * store.writeIntervalMs)
      pauseMs = this.#state.kind === 'pending' ? store.writeIntervalMs : usualMs
    }
    const contestedId = this.#memory?.contestedId
    return { state: this.#state, isSoleWriter: this.#isSoleWriter, contestedId, pauseMs }
  }

  /** Rejects unless the place still has this id and this owner. It runs before each change there. */
  async admit(placeId: string): Promise<void> {
    const { store, member } = this.#parts
    const record = await readPlaceRecord(store)
    const facts = await member.facts()
    if (record === undefined) throw this.#refusal({ kind: 'emptied' }, facts)
    if (record.owner !== facts.clusterId)
      throw this.#refusal({ kind: 'replaced', owner: record.owner }, facts)
    if (record.id !== placeId) throw this.#refusal({ kind: 'different' }, facts)
  }

  /** Saves the next start of a lone member, or its restore, from watching the place. */
  async onWriterStopped(placeId: string, stoppedWriter: string): Promise<void> {
    const facts = await this.#parts.member.facts()
    if (facts.members.length > 1) return
    await this.admit(placeId)
    await this.#writeNote(facts, { placeId, stoppedWriter })
  }

  /** A leader that keeps responding without a report of its backup will never check the place. */
  get #hasOlderLeader(): boolean {
    const sinceMs = this.#unreportedSinceMs
    return sinceMs !== undefined && this.#parts.clock.nowMs() - sinceMs >= JOBS_START_MS
  }

  async #examine(facts: OwnFacts, peers: readonly OtherMember[]): Promise<PlaceState> {
    const { store, clock } = this.#parts
    const memory = await this.#recall()
    if (await this.#isUnchanged({ facts, peers, memory })) return this.#state
    const survey = await surveyPlace(store)
    const evidence = { ...survey, facts, peers, memory }
    const standing = standingIn(evidence)
    if (standing.kind !== 'own' && standing.kind !== 'vacant' && standing.kind !== 'inherited')
      throw this.#refusal(standing, facts)

    // Members that share a place must not each give it an id or an owner.
    const isLeaderDone = peers.some(({ isLeader, backup }) => isLeader && Boolean(backup?.placeId))
    if (standing.kind !== 'own' && !facts.isWriter && !isLeaderDone) {
      if (standing.kind === 'inherited' || !this.#hasOlderLeader) return PENDING
      await this.#writeNote(facts, {})
      return { kind: 'unrecorded' }
    }
    if (!(await this.#outlastWriters(standing, evidence))) return PENDING

    const record = await this.#writeRecord(standing, evidence)
    await this.#writeNote(facts, { placeId: record.id })
    if (memory.placeId !== record.id) await this.#remember(withPlaceId(memory, record.id))
    if (facts.isWriter) await this.#pruneNotes(facts, survey, record)
    this.#surveyed = { version: versionOf(facts), atMs: clock.nowMs() }
    return readyPlace(facts, { ...survey, record })
  }

  async #isUnchanged(known: Pick<Evidence, 'facts' | 'peers' | 'memory'>): Promise<boolean> {
    const { store, clock } = this.#parts
    const { facts, peers } = known
    const state = this.#state
    if (state.kind !== 'ready' || this.#surveyed.version !== versionOf(facts)) return false
    const leaderId = peers.find(({ isLeader }) => isLeader)?.backup?.placeId
    const isApart = Boolean(leaderId) && leaderId !== state.placeId
    if (clock.nowMs() - this.#surveyed.atMs >= (isApart ? OFFER_MS : SURVEY_MS)) return false
    const record = await readPlaceRecord(store)
    if (record?.id !== state.placeId || record.owner !== facts.clusterId) return false
    return peerRefusal({ ...known, record }) === undefined
  }

  /**
   * Waits until a copy of this cluster, or the owner that it replaces, is seen to have stopped. Returns
   * false if the check must start over.
   */
  async #outlastWriters(standing: Admitted, { facts, record, notes }: Evidence): Promise<boolean> {
    const { store, clock, member } = this.#parts
    const watched = standing.kind === 'inherited' ? [...standing.formerOwners] : []
    const looksForCopy = facts.isWriter && !this.#isSoleWriter
    if (looksForCopy) watched.push(facts.clusterId)
    if (watched.length === 0) return true
    const found = await findLiveWriter({
      store,
      clock,
      isWatched: (clusterId) => watched.includes(clusterId),
      notes,
      onWait: (seconds) => {
        const text = `watching ${store.location} for ${seconds} s, to see that no other cluster writes there`
        void member.log('info', text)
      },
      // The next leader's files would look like those of a copy.
      isCancelled: async () => looksForCopy && !(await member.facts()).isWriter,
    })
    if (found === 'live') {
      await this.#remember({ ...(await this.#recall()), contestedId: record?.id ?? NO_RECORD })
      throw this.#refusal({ kind: 'contested' }, facts)
    }
    if (found === 'cancelled' || !isSameRecord(await readPlaceRecord(store), record)) return false
    this.#isSoleWriter ||= looksForCopy
    return true
  }

  async #writeRecord(standing: Admitted, evidence: Evidence): Promise<PlaceRecord> {
    const { store, clock, member, newPlaceId: newId = newPlaceId } = this.#parts
    const { facts, memory } = evidence
    if (standing.kind === 'own') {
      await this.#refreshRecord(standing.record, evidence)
      return standing.record
    }
    const { formerOwners } = standing
    const id = evidence.record?.id ?? memory.placeId ?? newId()
    const record = { id, owner: facts.clusterId, formerOwners, isClaimed: false }
    await this.#linkToPredecessor(formerOwners, evidence)
    await writePlaceRecord(store, record)
    this.#recordMs = clock.nowMs()
    const former = standing.kind === 'inherited' ? `, in place of cluster ${formerOwners[0]}` : ''
    await member.log('info', `${store.location} now belongs to this cluster${former}`)
    return record
  }

  /** A bucket may expire its oldest objects. One member rewrites the record, unless it has just changed. */
  async #refreshRecord(record: PlaceRecord, { facts, peers }: Evidence): Promise<void> {
    const { store, clock } = this.#parts
    if (clock.nowMs() - this.#recordMs < SURVEY_MS) return
    const isLeaders = peers.some(
      ({ isLeader, backup }) => isLeader && backup?.placeId === record.id,
    )
    if (isLeaders || (!facts.isWriter && !this.#isSoleWriter)) return
    if (isSameRecord(await readPlaceRecord(store), record)) await writePlaceRecord(store, record)
    this.#recordMs = clock.nowMs()
  }

  /**
   * Leaves the note of a restore where the restore itself did not, such as on another member's disk.
   * This cluster's first history there then closes those of its predecessor.
   */
  async #linkToPredecessor(formerOwners: readonly string[], evidence: Evidence): Promise<void> {
    const { facts, catalog } = evidence
    const { clusterId } = facts
    const last = formerOwners.map((id) => headOf(catalog, id)).find(Boolean)?.last
    const isLinked = catalog.notes.some((note) => note.clusterId === clusterId)
    if (last === undefined || isLinked || headOf(catalog, clusterId) !== undefined) return
    const { revision, timeMs } = last.end
    const bump = Math.max(0, facts.revision - revision)
    const parent = { clusterId: last.clusterId, chainId: last.chainId, revision, bump }
    await this.#parts.store.write(noteName({ clusterId, timeMs, parent }), Buffer.alloc(0))
  }

  #writeNote(facts: OwnFacts, more: Pick<MemberNote, 'placeId' | 'stoppedWriter'>): Promise<void> {
    const { clusterId, memberId, name, members, appliedIndex, signature, role } = facts
    const note = { clusterId, memberId, name, members, appliedIndex, signature, role }
    return writeNote(this.#parts.store, { ...note, ...more })
  }

  /** Removes the notes of replaced members, and of former owners whose backups have expired. */
  async #pruneNotes(
    facts: OwnFacts,
    { notes, catalog }: Survey,
    { formerOwners }: PlaceRecord,
  ): Promise<void> {
    const isOutdated = ({ clusterId, name, appliedIndex }: MemberNote): boolean => {
      if (clusterId !== facts.clusterId)
        return formerOwners.includes(clusterId) && headOf(catalog, clusterId) === undefined
      if (!facts.members.includes(name)) return appliedIndex < facts.appliedIndex
      return notes.some(
        (other) =>
          other.clusterId === clusterId && other.name === name && other.appliedIndex > appliedIndex,
      )
    }
    // Until the cluster has a backup, older notes show which members share the place.
    if (headOf(catalog, facts.clusterId) === undefined) return
    for (const note of notes) {
      if (note.memberId !== facts.memberId && isOutdated(note))
        await this.#parts.store.remove(memberNoteName(note))
    }
  }

  async #recall(): Promise<PlaceMemory> {
    const location = locationKeyOf(this.#parts.place)
    return (this.#memory ??= await recallPlace(this.#parts.memory, location))
  }

  async #remember(memory: PlaceMemory): Promise<void> {
    await rememberPlace(this.#parts.memory, memory)
    this.#memory = memory
  }

  #refusal(refusal: PlaceRefusal, { clientUrl }: OwnFacts): Error {
    return new Error(placeRefusalText(refusal, this.#parts.place, clientUrl))
  }
}

function isSameRecord(a: PlaceRecord | undefined, b: PlaceRecord | undefined): boolean {
  return a?.id === b?.id && a?.owner === b?.owner
}

function isLeaderUnreported(peers: readonly OtherMember[]): boolean {
  return peers.some(({ isLeader, responds, backup }) => isLeader && responds && !backup)
}

/** `survey` was made before the member wrote its note. */
function readyPlace(facts: OwnFacts, survey: Survey & { record: PlaceRecord }): ReadyPlace {
  const notes = [...survey.notes, facts]
  const sharers = [...new Set(notes.map(({ name }) => name))].toSorted()
  const offer = encodeOffer(offerOf({ ...survey, notes }, facts.name))
  return { kind: 'ready', placeId: survey.record.id, sharers, offer }
}
