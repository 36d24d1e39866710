/**
 * Logging in: the password is compared, then a token is made that every member knows.
 *
 *     name, password ─► compared ─► entry with the token's hash ─► applied ─► token
 *                          ▲           the password has changed meanwhile ─┘ again
 */

import type { AuthStore } from '../../../auth/auth-store.ts'
import type { CallContext } from '../../../rpc/engine.ts'
import { STATUS, StatusError } from '../../../rpc/status.ts'
import { SERVER } from '../../caller.ts'
import type { Proposer } from '../../consensus/proposer.ts'
import { etcdError } from '../../errors.ts'
import type { Tokens } from './authenticator.ts'
import type { PasswordCheck } from './password-check.ts'
import { SimpleTokens } from './simple-tokens.ts'

/** A password that changes more often during one login is not worth a third comparison. */
const ATTEMPTS_MAX = 3
/** No password is as long; what waits for its turn takes memory. */
const TEXT_MAX = 1024

export interface LoginParts {
  readonly auth: AuthStore
  readonly tokens: Tokens
  readonly passwordCheck: PasswordCheck
  readonly proposer: Pick<Proposer, 'propose'>
}

/** Resolves with the token. Rejects with the StatusError to answer with. */
export async function logIn(
  parts: LoginParts,
  { name, password }: { readonly name: string; readonly password: string },
  { peerAddress }: Pick<CallContext, 'peerAddress'>,
): Promise<string> {
  const { auth, passwordCheck } = parts
  const address = peerAddress.slice(0, peerAddress.lastIndexOf(':'))
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (!auth.enabled) throw etcdError('auth-not-enabled')
    const user = auth.user(name)
    const isTooLong = password.length > TEXT_MAX || (user === undefined && name.length > TEXT_MAX)
    if (isTooLong) throw etcdError('auth-failed')
    const passwordHash = user?.passwordHash === '' ? undefined : user?.passwordHash
    const isRight = await passwordCheck.isRight({ user: name, password, address, passwordHash })
    if (!isRight || user === undefined) throw etcdError('auth-failed')
    const token = await newToken(parts, name, user.credentialRevision)
    if (token !== undefined) return token
  }
  throw etcdError('auth-old-revision')
}

/** Undefined when the password that was compared is not the user's any more. */
async function newToken(
  { auth, tokens, proposer }: LoginParts,
  name: string,
  credentialRevision: number,
): Promise<string | undefined> {
  if (tokens.type === 'jwt') {
    if (auth.user(name)?.credentialRevision !== credentialRevision) return undefined
    const token = await tokens.tokens.issue({ user: name, authRevision: auth.revision })
    if (token !== undefined) return token
    throw new StatusError(STATUS.UNKNOWN, 'auth: token signing attempted with verify-only key')
  }
  const { secret, hash: tokenHash } = SimpleTokens.create()
  const value = { name, tokenHash, credentialRevision }
  const outcome = await proposer.propose<{ readonly index: number }>(
    { case: 'login', value },
    SERVER,
  )
  if (outcome.ok) return `${secret}.${outcome.response.index}`
  if (outcome.error === 'auth-old-revision') return undefined
  throw etcdError(outcome.error)
}
