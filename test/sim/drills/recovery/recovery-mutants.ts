/** Faults of repositories and restores that the drills must find. */

import type { Mutant } from '../../mutants/mutant.ts'

/** `seed` names a drill that finds the fault early, and is tried first. */
export const RECOVERY_MUTANTS: readonly (Mutant & { readonly seed: number })[] = [
  {
    name: 'any-place',
    seed: 7,
    bug: 'a member without its mount backs up below the mount point, and every check is green',
    file: 'recovery/repository/repository-standing.ts',
    was: "if (expectedId !== undefined) return { kind: 'behind', sign: 'empty' }",
    is: '',
  },
  {
    name: 'place-without-position',
    seed: 18,
    bug: 'the backup goes on in an old copy of its folder',
    file: 'recovery/repository/repository-standing.ts',
    was: 'const position = repositoryAmong(reached, evidence)',
    is: 'const position = undefined',
  },
  {
    name: 'restore-without-owner',
    seed: 38,
    bug: "a cluster with copied backup flags restores another cluster's data",
    file: 'recovery/restore/backup-owner.ts',
    was: 'return hasSigned(signed, signature)',
    is: 'return true',
  },
  {
    name: 'writer-without-owner',
    seed: 105,
    bug: "a cluster with copied backup flags takes another cluster's repository",
    file: 'recovery/repository/repository-standing.ts',
    was: 'return !hasHadItsTurn && isSuccessor(evidence, owner.owner)',
    is: 'return !hasHadItsTurn',
  },
  {
    name: 'unseen-writer',
    seed: 11,
    bug: 'an empty twin restores, and takes the repository of the running original',
    file: 'recovery/repository/writer-watch.ts',
    was: "if (isFirst && !watched.some((name) => parseChainName(name))) return 'quiet'",
    is: "return 'quiet'",
  },
  {
    name: 'any-number',
    seed: 3,
    bug: 'an old copy of the volumes takes the repository of the running original',
    file: 'recovery/repository/repository-standing.ts',
    was: 'return !isOwnNumber(owner, known) || (',
    is: 'return (',
  },
  {
    name: 'superseded-serves',
    seed: 3,
    bug: 'old disks come back after a restore, and their data is served',
    file: 'recovery/repository/repository-keeper.ts',
    was: 'await member.setSuperseded(true)',
    is: 'await member.facts()',
  },
  {
    name: 'undo-undone',
    seed: 6,
    bug: 'a restore by itself brings back the writes that the operator has undone',
    file: 'backup/restore-note.ts',
    was: "if (text === '') return undefined",
    is: 'return undefined',
  },
  {
    name: 'older-users-win',
    seed: 1,
    bug: 'among repositories with the same revision, one with older users is restored',
    file: 'recovery/restore/offer.ts',
    was: 'const { usersOrder } = newest',
    is: 'const usersOrder = 0',
    also: [{ file: 'recovery/restore/restore-choice.ts', was: 'a.timeMs - b.timeMs', is: '0' }],
  },
  {
    name: 'same-bump-twice',
    seed: 2,
    bug: 'a second restore uses the revisions of a first one that has saved nothing',
    file: 'backup/restore-bump.ts',
    was: '...saved, ...raised',
    is: '...saved',
  },
]
