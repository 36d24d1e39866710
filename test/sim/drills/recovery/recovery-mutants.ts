/** Faults of places and restores that the drills must find. Release 0.4.0 had them all. */

import type { Mutant } from '../../mutants/mutant.ts'

/** `seed` names a drill that finds the fault early, and is tried first. */
export const RECOVERY_MUTANTS: readonly (Mutant & { readonly seed: number })[] = [
  {
    name: 'any-place',
    seed: 70,
    bug: 'a member without its mount backs up below the mount point, and every check is green',
    file: 'recovery/place/place-standing.ts',
    was: 'identityRefusal(evidence) ?? peerRefusal(evidence)',
    is: 'peerRefusal(evidence)',
  },
  {
    name: 'restore-without-owner',
    seed: 233,
    bug: "a cluster with copied backup flags restores another cluster's data",
    file: 'recovery/restore/backup-owner.ts',
    was: 'return hasSigned(signed, signature)',
    is: 'return true',
  },
  {
    name: 'writer-without-owner',
    seed: 26,
    bug: "a cluster with copied backup flags takes another cluster's place",
    file: 'recovery/place/place-standing.ts',
    was: "if (!isSuccessor(evidence, record.owner)) return { kind: 'foreign', owner: record.owner }",
    is: '',
  },
  {
    name: 'unseen-writer',
    seed: 14,
    bug: 'a cluster from a copied volume writes to the place of the running original',
    file: 'recovery/place/live-writer.ts',
    was: "if (hasEnded(first, search)) return 'none'",
    is: "return 'none'",
  },
  {
    name: 'older-users-win',
    seed: 15,
    bug: 'among places with the same revision, one with older users is restored',
    file: 'recovery/restore/offer.ts',
    was: 'usersOrderOf(newest.usersVersion)',
    is: '0',
    also: [{ file: 'recovery/restore/restore-choice.ts', was: 'a.timeMs - b.timeMs', is: '0' }],
  },
  {
    name: 'same-bump-twice',
    seed: 79,
    bug: 'a second restore uses the revisions of a first one that has saved nothing',
    file: 'backup/restore-bump.ts',
    was: '...saved, ...raised',
    is: '...saved',
  },
]
