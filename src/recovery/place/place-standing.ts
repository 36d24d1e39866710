/**
 * Decides whether a running member may write to its place. It is a pure function, and asks in order:
 *
 *     Is it the place that I remember? ─► Is it the one that the others share? ─► Whose is it?
 */

import { familyOf, headOf, type Catalog } from '../../backup/chain/catalog.ts'
import type { MemberNote } from '../../backup/member-notes.ts'
import { ownersOf, predecessorsOf, type PlaceRecord } from '../../backup/place-record.ts'
import type { PlaceMemory } from './place-memory.ts'
import type { OwnFacts, OtherMember } from '../ports.ts'
import { hasSigned } from './signature.ts'

export interface Evidence {
  readonly facts: OwnFacts
  readonly memory: PlaceMemory
  readonly peers: readonly OtherMember[]
  readonly record: PlaceRecord | undefined
  readonly notes: readonly MemberNote[]
  readonly catalog: Catalog
}

export type Standing =
  | { readonly kind: 'own'; readonly record: PlaceRecord }
  /** The place has no record, and no other cluster has a right to it. */
  | { readonly kind: 'vacant'; readonly formerOwners: readonly string[] }
  /** This cluster has replaced the owner, and may take the place once that one has stopped. */
  | { readonly kind: 'inherited'; readonly formerOwners: readonly string[] }
  | PlaceRefusal

export type PlaceRefusal =
  | { readonly kind: 'emptied' }
  | { readonly kind: 'different' }
  /** `sharers` use one place at the same location, and this member sees another. */
  | { readonly kind: 'apart'; readonly sharers: readonly string[] }
  | { readonly kind: 'foreign'; readonly owner: string }
  /** The owner has taken the place from this cluster. */
  | { readonly kind: 'replaced'; readonly owner: string }
  | { readonly kind: 'contested' }
  /** This member has the ids of one that wrote here with another token and other addresses. */
  | { readonly kind: 'copied' }

/** Stands for the id of a place without a record in `contestedId`. */
export const NO_RECORD = 'none'

export function standingIn(evidence: Evidence): Standing {
  const refusal = identityRefusal(evidence) ?? peerRefusal(evidence)
  return refusal ?? copyRefusal(evidence) ?? ownership(evidence)
}

/** A member that moves keeps its token or its address, or else has peers that vouch for the cluster. */
function copyRefusal({ facts, peers, record, notes }: Evidence): PlaceRefusal | undefined {
  const { signature, placeId } = ownNote(facts, notes) ?? {}
  if (signature === undefined || signature.token === facts.signature.token) return undefined
  if (signature.peerUrls.some((url) => facts.signature.peerUrls.includes(url))) return undefined
  if (peers.some(({ backup }) => backup?.isSoleWriter === true)) return undefined
  const isClaimedSince = isClaimedFor(facts, record) && record?.id !== placeId
  return isClaimedSince ? undefined : { kind: 'copied' }
}

function identityRefusal({ facts, memory, record, notes }: Evidence): PlaceRefusal | undefined {
  if (memory.placeId === undefined || record?.id === memory.placeId) return undefined
  // The member's own note outlasts a record that has expired, or that a claim has replaced.
  if (ownNote(facts, notes)?.placeId === memory.placeId) return undefined
  if (record === undefined) return { kind: 'emptied' }
  const isMove = isClaimedFor(facts, record) && !memory.formerIds.includes(record.id)
  return isMove ? undefined : { kind: 'different' }
}

/** A member without a memory, such as one on a new volume, learns these from the others. */
export function peerRefusal({
  facts,
  memory,
  peers,
  record,
}: Pick<Evidence, 'facts' | 'memory' | 'peers' | 'record'>): PlaceRefusal | undefined {
  const id = record?.id ?? NO_RECORD
  const alike = peers.filter(({ backup }) => backup?.location === memory.location)
  const contestedIds = [memory.contestedId, ...alike.map(({ backup }) => backup?.contestedId)]
  if (contestedIds.includes(id)) return { kind: 'contested' }
  if (isClaimedFor(facts, record)) return undefined
  for (const { name, backup } of alike) {
    if (backup === undefined || backup.placeId === '') continue
    if (backup.placeId === (record?.id ?? memory.placeId)) continue
    // A folder on a member's own disk has only that member's notes.
    const { sharers } = backup
    if (sharers.some((sharer) => sharer !== name)) {
      return { kind: 'apart', sharers: sharers.filter((sharer) => sharer !== facts.name) }
    }
  }
  return undefined
}

function ownership(evidence: Evidence): Standing {
  const { facts, record } = evidence
  if (record === undefined) return ownershipByNotes(evidence)
  if (record.owner === facts.clusterId) return { kind: 'own', record }
  if (record.formerOwners.includes(facts.clusterId))
    return { kind: 'replaced', owner: record.owner }
  if (!isSuccessor(evidence, record.owner)) return { kind: 'foreign', owner: record.owner }
  return { kind: 'inherited', formerOwners: predecessorsOf(facts.clusterId, ownersOf(record)) }
}

/** The place is new, release 0.4.0 or a command has written it, or its record has expired. */
function ownershipByNotes(evidence: Evidence): Standing {
  const { facts, notes, catalog } = evidence
  const { clusterId } = facts
  const other = notes.find((note) => note.clusterId !== clusterId)?.clusterId
  const hasWritten =
    notes.some((note) => note.clusterId === clusterId) || headOf(catalog, clusterId) !== undefined
  const parent = catalog.notes.find((note) => note.clusterId === clusterId)?.parent.clusterId
  const family = familyOf(catalog, parent ?? clusterId)
  const relatives = catalog.timelines.filter((timeline) => timeline.family === family)
  const earlier = relatives.map(({ root }) => root.clusterId).toReversed()
  if (other === undefined || hasWritten) {
    return { kind: 'vacant', formerOwners: predecessorsOf(clusterId, earlier) }
  }
  if (!isSuccessor(evidence, other)) return { kind: 'foreign', owner: other }
  return { kind: 'inherited', formerOwners: predecessorsOf(clusterId, [...earlier, other]) }
}

/** A successor was restored from this place, or has the settings of the owner. */
function isSuccessor({ facts, notes, catalog }: Evidence, owner: string): boolean {
  if (catalog.notes.some(({ clusterId }) => clusterId === facts.clusterId)) return true
  const owners = notes.filter(({ clusterId }) => clusterId === owner)
  // An owner that was lost at once has left no notes, and had the settings of its predecessor.
  return hasSigned(owners.length > 0 ? owners : notes, facts.signature)
}

/**
 * A claim counts only for the cluster that it names. Otherwise a cluster that was founded empty, while
 * the mount was missing, would take over the real backup when the mount returns.
 */
function isClaimedFor({ clusterId }: OwnFacts, record: PlaceRecord | undefined): boolean {
  return record?.isClaimed === true && record.owner === clusterId
}

function ownNote(facts: OwnFacts, notes: readonly MemberNote[]): MemberNote | undefined {
  return notes.find(
    ({ clusterId, memberId }) => clusterId === facts.clusterId && memberId === facts.memberId,
  )
}
