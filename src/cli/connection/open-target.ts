/** Keeps the keys of a protected cluster from being copied to one that anybody can read. */

import { ZERO_KEY } from '../../base/key.ts'
import { DialError } from '../../client/transport/dial-errors.ts'
import { withClient } from '../../client/endpoints.ts'
import type { ClientOptions } from '../../client/etcd-client.ts'
import { isRefusal } from '../../client/errors/refusals.ts'

export interface OpenTargetFlags {
  readonly allowOpenTarget?: boolean
}

/** Rejects if the source requires a login or a certificate, and the target requires neither. */
export async function refuseOpenTarget(
  source: ClientOptions,
  target: ClientOptions,
): Promise<void> {
  const hasCredentials = (source.user ?? source.token ?? source.tls?.credentials) !== undefined
  const isProtected = hasCredentials && (await requirementOf(source)) !== 'nothing'
  if (isProtected && (await requirementOf(target)) === 'nothing') {
    throw openTargetError(target, 'enable logins or require client certificates there')
  }
}

export function openTargetError({ endpoints }: ClientOptions, advice: string): Error {
  return new Error(
    `the source protects its keys, but anybody could read the copies at ${endpoints.join()}: ` +
      `${advice}, or add --allow-open-target`,
  )
}

/** Returns the first thing that a client needs in order to read. Rejects if no server answers. */
export async function requirementOf(
  options: ClientOptions,
): Promise<'certificate' | 'login' | 'nothing'> {
  // A failed handshake shows that a certificate is required only if one with ours succeeds.
  await withClient(options, ({ cluster }) => cluster.memberList({ linearizable: false }))
  // This client sends nothing secret, so it need not verify the server.
  const tls = options.tls && { rejectUnauthorized: false }
  try {
    await withClient({ ...options, tls, user: undefined, token: undefined }, ({ kv }) =>
      kv.range({ key: ZERO_KEY, countOnly: true, serializable: true }),
    )
    return 'nothing'
  } catch (error) {
    if (isRefusal(error, 'user-empty', 'permission-denied')) return 'login'
    if (error instanceof DialError && options.tls?.credentials !== undefined) return 'certificate'
    throw error
  }
}
