/**
 * Takes users, roles and rights over to the target. Passwords come as hashes, which only a snapshot of
 * the source has: it is saved in a temporary folder for a moment.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AuthState, RoleState, UserState } from '../../auth/auth-state.ts'
import {
  AuthService,
  decodeAuthRoleListResponse,
  decodeAuthUserListResponse,
  encodeAuthEnableRequest,
  encodeAuthRoleAddRequest,
  encodeAuthRoleGrantPermissionRequest,
  encodeAuthRoleListRequest,
  encodeAuthUserAddRequest,
  encodeAuthUserGrantRoleRequest,
  encodeAuthUserListRequest,
} from '../../codec/etcdserverpb.ts'
import { wirePermission } from '../../server/apply/apply-auth.ts'
import { errorText } from '../../server/errors.ts'
import { usersIn } from '../../server/etcd-files/snapshot-users.ts'
import { downloadSnapshot } from '../backup/snapshot-download.ts'
import { CallError } from '../../client/client-call.ts'
import type { Cluster } from './cluster.ts'

/** Undefined when the source has neither users nor roles. */
export async function readUsers(source: Cluster): Promise<AuthState | undefined> {
  const { userList, roleList } = AuthService
  const userNames = await source.call(userList.path, encodeAuthUserListRequest({}))
  const roleNames = await source.call(roleList.path, encodeAuthRoleListRequest({}))
  const { users } = decodeAuthUserListResponse(userNames)
  if (users.length + decodeAuthRoleListResponse(roleNames).roles.length === 0) return undefined
  const folder = await mkdtemp(join(tmpdir(), 'quorate-import-'))
  try {
    const file = join(folder, 'snapshot.db')
    await downloadSnapshot(source, file)
    return usersIn(file)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Users that the target has already keep their passwords. */
export async function addUsers(to: Cluster, { users, roles }: AuthState): Promise<void> {
  for (const role of roles) await addRole(to, role)
  for (const user of users) await addUser(to, user)
}

/** From now on the target asks everybody for a login. */
export async function enableAuth(to: Cluster): Promise<void> {
  await to.call(AuthService.authEnable.path, encodeAuthEnableRequest({}))
}

async function addRole(to: Cluster, { name, permissions }: RoleState): Promise<void> {
  const { roleAdd, roleGrantPermission } = AuthService
  await unlessThere('role-already-exists', () =>
    to.call(roleAdd.path, encodeAuthRoleAddRequest({ name })),
  )
  for (const permission of permissions) {
    const request = { name, perm: wirePermission(permission) }
    await to.call(roleGrantPermission.path, encodeAuthRoleGrantPermissionRequest(request))
  }
}

async function addUser(to: Cluster, user: UserState): Promise<void> {
  const { userAdd, userGrantRole } = AuthService
  const { name, passwordHash, noPassword, roles } = user
  const hashedPassword = Buffer.from(passwordHash).toString('base64')
  const request = { name, hashedPassword, options: { noPassword } }
  await unlessThere('user-already-exists', () =>
    to.call(userAdd.path, encodeAuthUserAddRequest(request)),
  )
  for (const role of roles) {
    await to.call(userGrantRole.path, encodeAuthUserGrantRoleRequest({ user: name, role }))
  }
}

async function unlessThere(
  error: 'role-already-exists' | 'user-already-exists',
  add: () => Promise<unknown>,
): Promise<void> {
  try {
    await add()
  } catch (failure) {
    if (!(failure instanceof CallError) || failure.message !== errorText(error)) throw failure
  }
}
