/** The `auth` and `user` commands. */

import { reasonOf } from '../../base/reason.ts'
import * as pb from '../../codec/etcdserverpb.ts'
import { splitLogin } from '../client-options.ts'
import type { Invocation } from '../command-spec.ts'
import type { Method } from '../formats/report.ts'
import { print } from '../output.ts'
import { UsageError } from '../usage-error.ts'
import { callAndPrint, EMPTY_REQUEST } from './request.ts'
import { get as getRole } from './roles.ts'

const auth = pb.AuthService

interface PasswordFlags {
  readonly interactive: boolean
  readonly newUserPassword?: string
  readonly noPassword?: boolean
}

export async function enableAuth({ client }: Invocation): Promise<void> {
  const enable = (): Promise<unknown> => client.call(auth.authEnable.path, EMPTY_REQUEST)
  await enable().catch(async (error: unknown) => {
    if (reasonOf(error) !== 'etcdserver: root user does not have root role') throw error
    await client.call(auth.roleAdd.path, pb.encodeAuthRoleAddRequest({ name: 'root' }))
    const grant = pb.encodeAuthUserGrantRoleRequest({ user: 'root', role: 'root' })
    await client.call(auth.userGrantRole.path, grant)
    await enable()
  })
  print(['Authentication Enabled'])
}

export async function disableAuth({ client }: Invocation): Promise<void> {
  await client.call(auth.authDisable.path, EMPTY_REQUEST)
  print(['Authentication Disabled'])
}

export function authStatus(invocation: Invocation): Promise<void> {
  return callAndPrint(invocation, auth.authStatus, EMPTY_REQUEST, (response) => {
    const { enabled, authRevision } = pb.decodeAuthStatusResponse(response)
    return [`Authentication Status: ${enabled}`, `AuthRevision: ${authRevision}`]
  })
}

export async function add(invocation: Invocation<[user: string], PasswordFlags>): Promise<void> {
  const [user] = invocation.args
  const { noPassword = false, newUserPassword = '' } = invocation.flags
  const [name, given] = noPassword
    ? [user, '']
    : newUserPassword === ''
      ? splitLogin(user)
      : [user, newUserPassword]
  const password = given ?? (await readNewPassword(invocation))
  const request = pb.encodeAuthUserAddRequest({ name, password, options: { noPassword } })
  await callAndPrint(invocation, auth.userAdd, request, `User ${name} created`)
}

export async function changePassword(
  invocation: Invocation<[user: string], PasswordFlags>,
): Promise<void> {
  const password = await readNewPassword(invocation)
  const request = pb.encodeAuthUserChangePasswordRequest({ name: invocation.args[0], password })
  await callAndPrint(invocation, auth.userChangePassword, request, 'Password updated')
}

async function readNewPassword({
  args: [name],
  flags,
  input,
}: Invocation<[user: string], PasswordFlags>): Promise<string> {
  // etcdctl reads only the first word, and a script's later logins depend on that.
  if (!flags.interactive) return /\S+/.exec(await input.line())?.[0] ?? ''
  const password = (await input.password(`Password of ${name}: `)) ?? ''
  if (password === '') throw new UsageError('the password is empty')
  const repeated = await input.password(`Type password of ${name} again for confirmation: `)
  if (repeated !== password) throw new UsageError('the passwords do not match')
  return password
}

export function remove(invocation: Invocation<[user: string]>): Promise<void> {
  const [name] = invocation.args
  const request = pb.encodeAuthUserDeleteRequest({ name })
  return callAndPrint(invocation, auth.userDelete, request, `User ${name} deleted`)
}

export async function get(
  invocation: Invocation<[user: string], { detail?: boolean }>,
): Promise<void> {
  const {
    args: [name],
    flags,
    client,
  } = invocation
  const request = pb.encodeAuthUserGetRequest({ name })
  const rolesIn = (response: Uint8Array): readonly string[] =>
    pb.decodeAuthUserGetResponse(response).roles
  if (!flags.detail) {
    if (flags.writeOut === 'fields') throw new UsageError('--write-out=fields needs --detail')
    return callAndPrint(invocation, auth.userGet, request, (response) => [
      `User: ${name}`,
      ['Roles:', ...rolesIn(response)].join(' '),
    ])
  }
  const roles = rolesIn(await client.call(auth.userGet.path, request))
  print([`User: ${name}`])
  for (const role of roles) {
    print([''])
    await getRole({ ...invocation, args: [role] })
  }
}

export function list(invocation: Invocation): Promise<void> {
  return callAndPrint(
    invocation,
    auth.userList,
    EMPTY_REQUEST,
    (response) => pb.decodeAuthUserListResponse(response).users,
  )
}

export const grantRole = roleChange(auth.userGrantRole, 'granted to', (user, role) =>
  pb.encodeAuthUserGrantRoleRequest({ user, role }),
)

export const revokeRole = roleChange(auth.userRevokeRole, 'revoked from', (name, role) =>
  pb.encodeAuthUserRevokeRoleRequest({ name, role }),
)

function roleChange(
  method: Method,
  outcome: string,
  encode: (user: string, role: string) => Uint8Array,
): (invocation: Invocation<[user: string, role: string]>) => Promise<void> {
  return (invocation) => {
    const [user, role] = invocation.args
    const text = `Role ${role} is ${outcome} user ${user}`
    return callAndPrint(invocation, method, encode(user, role), text)
  }
}
