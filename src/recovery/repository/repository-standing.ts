/**
 * Decides whether a running member may write to its repository. It compares two recorded facts: the
 * position that the cluster has reached there, and the number of the repository's owner.
 */

import { familyOf, headOf, type Catalog } from '../../backup/chain/catalog.ts'
import { isBeyond } from '../../backup/chain/position.ts'
import type { MemberNote } from '../../backup/member-notes.ts'
import { CLAIM_TAG, NO_TAG, type RepositoryOwner } from '../../backup/ownership.ts'
import { hasTag, type KnownRepository } from '../../server/apply/known-repositories.ts'
import type { OtherMember, OwnFacts } from '../ports.ts'
import { hasSigned } from './signature.ts'

export interface Evidence {
  /** Read before the repository, which must then have all that these record. */
  readonly reached: readonly KnownRepository[]
  /**
   * Read after the repository and confirmed by a quorum, so they cover all that the cluster has
   * done there.
   */
  readonly facts: OwnFacts
  /** The id of the repository that this member has used at its location, if any. */
  readonly expectedId: string | undefined
  readonly peers: readonly OtherMember[]
  readonly owner: RepositoryOwner | undefined
  readonly notes: readonly MemberNote[]
  readonly catalog: Catalog
}

export type Standing =
  /** The cluster holds the highest number, and the repository has all that it has saved there. */
  | { readonly kind: 'own' }
  /** The cluster may take the next number, once none of the `rivals` writes there. */
  | { readonly kind: 'free'; readonly rivals: readonly string[] }
  | RepositoryRefusal

export type RepositoryRefusal =
  /** It is not the repository that the cluster has left. A mount may be missing. */
  | { readonly kind: 'behind'; readonly sign: 'empty' | 'other' | 'older' | 'unshared' }
  /** It belongs to an unrelated cluster, to a writer without a number, or to the original of this copy. */
  | { readonly kind: 'foreign'; readonly sign: 'owner'; readonly owner: string }
  | { readonly kind: 'foreign'; readonly sign: 'writer' | 'copy' }
  /** Another version of this cluster's data owns it, so this one must not serve. */
  | { readonly kind: 'superseded'; readonly owner: string }

/** Stands for the id of a repository without an owner. */
export const NO_REPOSITORY_ID = 'none'

export function standingIn(evidence: Evidence): Standing {
  const { owner, facts, reached, expectedId } = evidence
  const known = repositoryAmong(facts.repositories, evidence)
  if (isFreshClaim(evidence)) return { kind: 'free', rivals: [] }
  if (owner === undefined) {
    if (known?.isContested === true) return { kind: 'foreign', sign: 'writer' }
    if (expectedId !== undefined) return { kind: 'behind', sign: 'empty' }
    return sharingRefusal(evidence) ?? standingByNotes(evidence)
  }
  const position = repositoryAmong(reached, evidence)
  if (position !== undefined && hasGoneBack(evidence, owner, position))
    return { kind: 'behind', sign: owner.id === position.id ? 'older' : 'other' }
  const isOther = !isExpected(evidence, owner)
  // An unknown id may be that of a claim. A known one is that of a repository which the cluster has left.
  const hasLeft = isOther && known?.id === owner.id
  if (!hasLeft && isSuperseded(evidence, owner, known))
    return { kind: 'superseded', owner: owner.owner }
  if (isOther) return { kind: 'behind', sign: 'other' }
  return sharingRefusal(evidence) ?? standingByOwner(evidence, owner, known)
}

/** Whether the cluster itself has created the owner's file. */
export function isOwnNumber({ number, tag }: RepositoryOwner, known: KnownRepository): boolean {
  // A lower number has been overtaken by the cluster's own since it was read.
  return tag === NO_TAG || number < known.number || hasTag(known, { number, text: tag })
}

/** A claim gives a repository a new id, so the one that this member has used stands in for it. */
function repositoryAmong(
  repositories: readonly KnownRepository[],
  { owner, expectedId }: Evidence,
): KnownRepository | undefined {
  const withId = (id: string | undefined) => repositories.find((repository) => repository.id === id)
  return withId(owner?.id ?? NO_REPOSITORY_ID) ?? withId(expectedId)
}

/**
 * A claim counts only for the cluster that it names. Otherwise a cluster that was founded empty, while
 * the mount was missing, would take over the real backup when the mount returns.
 */
function isFreshClaim({ owner, facts }: Evidence): boolean {
  if (owner?.tag !== CLAIM_TAG || owner.owner !== facts.clusterId) return false
  return !facts.repositories.some(({ id, number }) => id === owner.id && number > 0)
}

function isSuperseded(
  evidence: Evidence,
  owner: RepositoryOwner,
  known: KnownRepository | undefined,
): boolean {
  const { facts, catalog } = evidence
  if (owner.owner !== facts.clusterId) {
    const isRelative = familyOf(catalog, owner.owner) === familyOf(catalog, facts.clusterId)
    return isRelative && !mayInherit(evidence, owner, known)
  }
  // A copy of a volume has the id of the original.
  if (known === undefined || known.number === 0) return false
  const savedRevision = headOf(catalog, facts.clusterId)?.last.end.revision ?? 0
  return !isOwnNumber(owner, known) || (known.savedRevision > 0 && savedRevision > facts.revision)
}

/** After a claim, the members follow the one that has taken the next number. */
function isExpected({ expectedId, facts }: Evidence, owner: RepositoryOwner): boolean {
  if (expectedId === undefined || expectedId === owner.id) return true
  const isInUse = facts.repositories.some(
    ({ id, members }) => id === owner.id && members.length > 0,
  )
  return isInUse && owner.isClaimed
}

function standingByOwner(
  evidence: Evidence,
  owner: RepositoryOwner,
  known: KnownRepository | undefined,
): Standing {
  const { clusterId } = evidence.facts
  if (owner.owner !== clusterId) {
    if (!mayInherit(evidence, owner, known))
      return { kind: 'foreign', sign: 'owner', owner: owner.owner }
    return { kind: 'free', rivals: [owner.owner, ...owner.formerOwners] }
  }
  if (isCopy(evidence, owner)) return { kind: 'foreign', sign: 'copy' }
  if (known !== undefined && known.number > 0) return { kind: 'own' }
  // An earlier release has used the repository, or the cluster has just been restored or forced.
  if (known?.isContested === true) return { kind: 'foreign', sign: 'writer' }
  return { kind: 'free', rivals: [clusterId] }
}

/** A member that moves keeps its token or its address, or else has peers that vouch for the cluster. */
function isCopy({ facts, peers, notes }: Evidence, { id }: RepositoryOwner): boolean {
  const { signature } =
    notes.find((note) => note.memberId === facts.memberId && note.repositoryId === id) ?? {}
  if (signature === undefined || signature.token === facts.signature.token) return false
  if (signature.peerUrls.some((url) => facts.signature.peerUrls.includes(url))) return false
  return !peers.some(({ backup }) => backup?.placeId === id)
}

/** Whether the repository lacks the cluster's number, or a file that ends at its position or later. */
function hasGoneBack(
  { catalog, facts }: Evidence,
  owner: RepositoryOwner,
  position: KnownRepository,
): boolean {
  if (owner.number < position.number) return true
  if (position.savedRevision === 0) return false
  const saved = { revision: position.savedRevision, timeMs: position.savedTimeMs }
  const timelines = catalog.lineages
    .flatMap((lineage) => lineage.timelines)
    .filter(({ clusterId }) => clusterId === facts.clusterId)
  // A later owner may have pruned them all.
  if (timelines.length === 0) return owner.owner === facts.clusterId
  return timelines.every(
    ({ log, snapshots }) =>
      log.every(({ to }) => isBeyond(saved, to)) &&
      snapshots.every(({ at }) => isBeyond(saved, at)),
  )
}

/** A cluster takes over another's repository at most once, and only if it has replaced that one. */
function mayInherit(
  evidence: Evidence,
  owner: RepositoryOwner,
  known: KnownRepository | undefined,
): boolean {
  const hasHadItsTurn =
    owner.formerOwners.includes(evidence.facts.clusterId) ||
    (known !== undefined && (known.number > 0 || known.isContested))
  return !hasHadItsTurn && isSuccessor(evidence, owner.owner)
}

/** A successor was restored from this repository, or has the settings of the owner. */
function isSuccessor({ facts, notes, catalog }: Evidence, owner: string): boolean {
  if (catalog.notes.some(({ clusterId }) => clusterId === facts.clusterId)) return true
  const owners = notes.filter(({ clusterId }) => clusterId === owner)
  // An owner that was lost at once has left no notes, and had the settings of its predecessor.
  return hasSigned(owners.length > 0 ? owners : notes, facts.signature)
}

/** The repository is new, or release 0.4.0 or a command has written it. */
function standingByNotes(evidence: Evidence): Standing {
  const { facts, notes, catalog } = evidence
  const { clusterId } = facts
  const other = notes.find((note) => note.clusterId !== clusterId)?.clusterId
  const hasWritten =
    notes.some((note) => note.clusterId === clusterId) || headOf(catalog, clusterId) !== undefined
  if (other === undefined || hasWritten) return { kind: 'free', rivals: [clusterId] }
  if (!isSuccessor(evidence, other)) return { kind: 'foreign', sign: 'owner', owner: other }
  return { kind: 'free', rivals: [other, ...relativesOf(catalog, clusterId)] }
}

/** Returns the relatives of a cluster that have a backup in the repository, the latest first. */
export function relativesOf(catalog: Catalog, clusterId: string): string[] {
  const family = familyOf(catalog, clusterId)
  const relatives = catalog.lineages.filter((lineage) => lineage.family === family)
  return relatives.map(({ root }) => root.clusterId).toReversed()
}

/**
 * A member on a new volume has no repository on record, and learns from the others whether they
 * share one.
 */
export function sharingRefusal({
  facts,
  peers,
  owner,
}: Pick<Evidence, 'facts' | 'peers' | 'owner'>): RepositoryRefusal | undefined {
  if (owner?.isClaimed === true && owner.owner === facts.clusterId) return undefined
  const isApart = peers.some(({ name, backup }) => {
    if (backup?.location !== facts.location || ['', owner?.id].includes(backup.placeId))
      return false
    // A folder on a member's own disk has only that member's notes.
    return backup.sharers.some((sharer) => sharer !== name)
  })
  return isApart ? { kind: 'behind', sign: 'unshared' } : undefined
}
