/**
 * Copies users, roles and permissions to the target. Passwords travel as hashes, which only a snapshot
 * of the source contains: it is saved in a temporary folder for a moment.
 *
 * etcd ignores the hash in UserAdd and would store the empty password. Each user is therefore added
 * with a random password, and gets the hash from UserChangePassword.
 */

import { randomUUID } from 'node:crypto'
import type { AuthState, RoleState, UserState } from '../auth/auth-state.ts'
import {
  AuthService,
  decodeAuthRoleListResponse,
  decodeAuthUserListResponse,
  encodeAuthEnableRequest,
  encodeAuthRoleAddRequest,
  encodeAuthRoleDeleteRequest,
  encodeAuthRoleGrantPermissionRequest,
  encodeAuthRoleListRequest,
  encodeAuthUserAddRequest,
  encodeAuthUserChangePasswordRequest,
  encodeAuthUserDeleteRequest,
  encodeAuthUserGrantRoleRequest,
  encodeAuthUserListRequest,
} from '../codec/etcdserverpb.ts'
import { wirePermission } from '../server/apply/apply-auth.ts'
import { errorText } from '../server/errors.ts'
import { usersIn } from '../server/etcd-files/snapshot-users.ts'
import { downloadSnapshot } from '../backup/snapshot-download.ts'
import { withTemporaryFile } from '../backup/temporary-file.ts'
import { Progress } from '../cli/progress.ts'
import { CallError } from '../client/client-call.ts'
import type { Cluster } from './cluster.ts'

/** A user without roles that exists only while the target is tested. */
const PROBE_USER = 'quorate-import-probe'
/**
 * An empty role with this prefix marks a user who may still have the random password, so that an
 * interrupted import does not mistake it for one of the target's own users.
 */
const UNFINISHED = 'quorate-import-unfinished:'
/** The errors that etcd and Quorate return for a hash that is not base64. */
const BAD_HASH = /no password user|invalid auth management/

/** Returns undefined if the source has neither users nor roles. */
export async function readUsers(source: Cluster): Promise<AuthState | undefined> {
  const names = await listNames(source)
  return names.users.size + names.roles.size === 0 ? undefined : downloadUsers(source)
}

export function downloadUsers(source: Cluster): Promise<AuthState> {
  return withTemporaryFile(async (file) => {
    await new Progress().during((progress) => downloadSnapshot(source, file, progress))
    return usersIn(file)
  })
}

/**
 * Users that the target already has keep their passwords. Returns false, and adds nothing, when the
 * target cannot store the hashes of the others.
 */
export async function addUsers(to: Cluster, { users, roles }: AuthState): Promise<boolean> {
  const present = await listNames(to)
  const missing = users.filter(
    ({ name }) => !present.users.has(name) || present.roles.has(UNFINISHED + name),
  )
  const needsHashes = missing.some(({ noPassword }) => !noPassword)
  if (present.users.has(PROBE_USER)) await deleteUser(to, PROBE_USER)
  if (needsHashes && !(await storesHashes(to))) return false
  for (const role of roles) await addRole(to, role)
  for (const user of missing) await addUser(to, user)
  for (const { name: user, roles: granted } of users) {
    for (const role of granted) {
      await to.call(AuthService.userGrantRole.path, encodeAuthUserGrantRoleRequest({ user, role }))
    }
  }
  return true
}

export async function enableAuth(to: Cluster): Promise<void> {
  await to.call(AuthService.authEnable.path, encodeAuthEnableRequest({}))
}

async function addRole(to: Cluster, { name, permissions }: RoleState): Promise<void> {
  const { roleAdd, roleGrantPermission } = AuthService
  await ignoreIfExists('role-already-exists', () =>
    to.call(roleAdd.path, encodeAuthRoleAddRequest({ name })),
  )
  for (const permission of permissions) {
    const request = { name, perm: wirePermission(permission) }
    await to.call(roleGrantPermission.path, encodeAuthRoleGrantPermissionRequest(request))
  }
}

async function addUser(to: Cluster, { name, passwordHash, noPassword }: UserState): Promise<void> {
  if (noPassword) return createUser(to, name, true)
  const role = UNFINISHED + name
  await addRole(to, { name: role, permissions: [] })
  await createUser(to, name, false)
  await setHash(to, name, Buffer.from(passwordHash).toString('base64'))
  await to.call(AuthService.roleDelete.path, encodeAuthRoleDeleteRequest({ role }))
}

/**
 * A server that reads hashes refuses a malformed one; etcd 3.4 ignores it and stores the empty
 * password. A login would prove more, but no server checks passwords while authentication is off.
 */
async function storesHashes(to: Cluster): Promise<boolean> {
  await createUser(to, PROBE_USER, false)
  try {
    await setHash(to, PROBE_USER, '!')
    return false
  } catch (error) {
    if (error instanceof CallError && BAD_HASH.test(error.message)) return true
    throw error
  } finally {
    await deleteUser(to, PROBE_USER)
  }
}

function createUser(to: Cluster, name: string, noPassword: boolean): Promise<void> {
  const request = { name, password: noPassword ? '' : randomUUID(), options: { noPassword } }
  return ignoreIfExists('user-already-exists', () =>
    to.call(AuthService.userAdd.path, encodeAuthUserAddRequest(request)),
  )
}

async function setHash(to: Cluster, name: string, hashedPassword: string): Promise<void> {
  const request = encodeAuthUserChangePasswordRequest({ name, hashedPassword })
  await to.call(AuthService.userChangePassword.path, request)
}

async function deleteUser(to: Cluster, name: string): Promise<void> {
  await to.call(AuthService.userDelete.path, encodeAuthUserDeleteRequest({ name }))
}

async function listNames(
  cluster: Cluster,
): Promise<Record<'users' | 'roles', ReadonlySet<string>>> {
  const users = await cluster.call(AuthService.userList.path, encodeAuthUserListRequest({}))
  const roles = await cluster.call(AuthService.roleList.path, encodeAuthRoleListRequest({}))
  return {
    users: new Set(decodeAuthUserListResponse(users).users),
    roles: new Set(decodeAuthRoleListResponse(roles).roles),
  }
}

async function ignoreIfExists(
  error: 'role-already-exists' | 'user-already-exists',
  add: () => Promise<unknown>,
): Promise<void> {
  try {
    await add()
  } catch (failure) {
    if (!(failure instanceof CallError) || failure.message !== errorText(error)) throw failure
  }
}
