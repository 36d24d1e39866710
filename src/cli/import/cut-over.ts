/** The end of an import, when both sides are equal: what is not in the keys moves over too. */

import type { Key } from '../../base/key.ts'
import { CallError } from '../../client/client-call.ts'
import { carryLeases } from './leases.ts'
import type { CarriedUsers, Proof, SessionParts } from './options.ts'
import type { Section } from './sections.ts'
import type { Target } from './target.ts'
import { addUsers, enableAuth, readUsers } from './users.ts'

/** What was found equal. */
export interface Equal {
  /** The source's. */
  readonly revision: number
  readonly keys: number
  /** By the names that keys have in the target. */
  readonly leaseOfKey: ReadonlyMap<Key, bigint>
}

const REVISIONS = 'revisions and their history: the new cluster counts its own'
const USERS_OF_ALL = 'users and roles: they go with whole clusters alone'
const NO_HASHES =
  'users and roles: the target cannot store password hashes (etcd before 3.5), so authentication ' +
  'was not enabled there; add the users yourself and enable it'
const NOBODY: CarriedUsers = { users: 0, roles: 0, isAuthEnabled: false }

/** Undefined when the source has changed meanwhile after all. */
export async function cutOver(
  { source, to, sections, onEnding }: SessionParts,
  target: Target,
  { revision, keys, leaseOfKey }: Equal,
  carried: CarriedUsers | string,
): Promise<Proof | undefined> {
  const leases = await carryLeases({ source, to, target }, leaseOfKey, isWhole(sections))
  if (leases === undefined) return undefined
  const users =
    typeof carried === 'string'
      ? { ...NOBODY, losses: [REVISIONS, carried] }
      : { ...carried, losses: [REVISIONS] }
  const proof = { revision, keys, leases, ...users }
  onEnding(proof)
  await target.end()
  // Last of all: the import itself may have no user there.
  if (proof.isAuthEnabled) await enableAuth(to)
  return proof
}

/** Rights are about keys by their names, and some leases have no keys. */
function isWhole(sections: readonly Section[]): boolean {
  return sections.some(({ from, to }) => from === '' && to === '')
}

/**
 * Before the leases, whose time runs as soon as they are there: a snapshot may take longer than some
 * of them last. A string tells why there are no users.
 */
export async function carryUsers({
  source,
  to,
  sections,
}: SessionParts): Promise<CarriedUsers | string> {
  if (!isWhole(sections)) return USERS_OF_ALL
  try {
    const found = await readUsers(source)
    if (found === undefined) return NOBODY
    if (!(await addUsers(to, found))) return NO_HASHES
    const { users, roles, enabled } = found
    return { users: users.length, roles: roles.length, isAuthEnabled: enabled }
  } catch (error) {
    if (!(error instanceof CallError)) throw error
    return `users and roles: ${error.message}`
  }
}
