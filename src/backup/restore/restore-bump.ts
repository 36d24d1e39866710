/**
 * Chooses how far a restore raises the revision. Clients may have seen revisions that the backup
 * lacks, and those of earlier restores, and none of these may be used again for other data.
 */

import type { RestoredIdentity } from '../../server/etcd-files/etcd-restore.ts'
import type { Catalog } from '../chain/catalog.ts'
import type { RestoreNote } from '../chain/timeline-names.ts'
import type { MemberNote } from '../ownership/member-notes.ts'

export interface BumpEvidence {
  readonly catalog: Catalog
  readonly memberNotes: readonly MemberNote[]
  /** The clusters that own the repository, or have owned it. */
  readonly owners: readonly string[]
  /**
   * Set if only one member is restored: the highest revision that the others' repositories know of.
   */
  readonly highestElsewhere: number | undefined
  /** Set if the members restore by themselves: the time since the end of the backup. */
  readonly ageMs?: number | undefined
}

export interface Bump {
  readonly by: number
  /**
   * A larger bump, if an earlier restore may have run without leaving a trace in the repository.
   */
  readonly safer: number | undefined
}

/** Covers a week of lost writes at 1,500 a second. */
export const BUMP = 1_000_000_000
/**
 * A read-only repository has no trace of an earlier restore. That cluster wrote less than this, so
 * a bump that grows with the clock stays ahead of it.
 */
const REVISIONS_PER_MS = 100

/** `revision` is the restored one, and `identityWith` gives the new cluster for a bump. */
export function chooseBump(
  evidence: BumpEvidence,
  revision: number,
  identityWith: (by: number) => RestoredIdentity,
): Bump {
  const { catalog, memberNotes, owners, highestElsewhere, ageMs = 0 } = evidence
  const startedOf = ({ clusterId }: RestoreNote): number =>
    memberNotes.filter((note) => note.clusterId === clusterId).length

  // A member that is restored late takes the bump of the others, whose backups may have begun.
  const shared = catalog.notes.filter((note) => {
    if (note.parent.revision !== revision || note.parent.bump === 0) return false
    const { clusterId, members } = identityWith(note.parent.bump)
    return clusterId === note.clusterId && members.length > Math.max(1, startedOf(note))
  })
  if (shared.length > 0)
    return { by: Math.max(...shared.map(({ parent }) => parent.bump)), safer: undefined }

  const safest = bumpBeyond(Math.max(highestRevision(catalog), highestElsewhere ?? 0), revision)
  const unrecorded = REVISIONS_PER_MS * Math.max(0, Math.round(ageMs))
  if (highestElsewhere !== undefined) return { by: safest + unrecorded, safer: undefined }
  // Scripts restore a backup again and again without starting it, and expect the same revision.
  const notes = catalog.notes.filter(
    (note) => startedOf(note) > 0 || owners.includes(note.clusterId),
  )
  const by = bumpBeyond(highestRevision({ ...catalog, notes }), revision)
  return { by, safer: safest > by ? safest : undefined }
}

/** Returns the bump that takes `revision` far beyond `highest`. */
export function bumpBeyond(highest: number, revision: number): number {
  return BUMP * (1 + Math.round((Math.max(highest, revision) - revision) / BUMP))
}

/**
 * Returns the highest revision that a repository shows to have been used. A note outlasts a lost
 * cluster.
 */
export function highestRevision({ lineages, notes }: Catalog): number {
  const saved = lineages.map(({ last }) => last.end.revision)
  const raised = notes.map(({ parent }) => parent.revision + parent.bump)
  return Math.max(0, ...saved, ...raised)
}
