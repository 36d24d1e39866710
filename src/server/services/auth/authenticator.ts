/**
 * Who calls: the user that a token stands for, or without one, if clients are told apart by their
 * certificates, the user of the name in it.
 */

import type { AuthStore } from '../../../auth/auth-store.ts'
import type { CallContext } from '../../../rpc/engine.ts'
import type { Identity } from '../../../auth/identity.ts'
import { ANONYMOUS } from '../../caller.ts'
import type { JwtTokens } from './jwt-tokens.ts'
import { indexOf, type SimpleTokens } from './simple-tokens.ts'

/** Request metadata with a token in it; the first one that is there counts. */
const TOKEN_METADATA = ['token', 'authorization'] as const

const BEARER = 'Bearer '

export type Tokens =
  | { readonly type: 'simple'; readonly tokens: SimpleTokens }
  | { readonly type: 'jwt'; readonly tokens: JwtTokens }

export interface AuthenticatorParts {
  readonly auth: AuthStore
  readonly tokens: Tokens
  readonly appliedIndex: () => number
  /** Resolves when what is committed now is applied. Rejects with the StatusError to answer with. */
  readonly awaitRead: () => Promise<void>
}

const IMPOSTOR: Identity = { type: 'impostor' }

export class Authenticator {
  readonly #auth: AuthStore
  readonly #parts: AuthenticatorParts
  readonly #usesCertificates: boolean

  constructor(parts: AuthenticatorParts, usesCertificates: boolean) {
    this.#auth = parts.auth
    this.#parts = parts
    this.#usesCertificates = usesCertificates
  }

  /**
   * A token is good on every member. One that has not applied its login yet cannot tell whose it is,
   * and may not know yet that there are users: then the call has to wait until it has.
   */
  identify(context: CallContext): Identity | Promise<Identity> {
    const token = tokenOf(context)
    if (token !== undefined) {
      const identity = this.#identityBy(token)
      const isKnown = identity !== IMPOSTOR && identity !== ANONYMOUS
      return !isKnown && this.#isTooEarlyFor(token) ? this.#identifyLater(token) : identity
    }
    if (!this.#auth.enabled) return ANONYMOUS
    const name = this.#usesCertificates ? context.certificateName : undefined
    return name === undefined ? ANONYMOUS : this.#userNow(name)
  }

  #isTooEarlyFor(token: string): boolean {
    const { tokens, appliedIndex } = this.#parts
    if (tokens.type === 'jwt') return !tokens.tokens.isLoaded
    const index = indexOf(token)
    return index !== undefined && index > appliedIndex()
  }

  async #identifyLater(token: string): Promise<Identity> {
    const { tokens } = this.#parts
    await (tokens.type === 'jwt' ? tokens.tokens.loaded : this.#parts.awaitRead())
    return this.#identityBy(token)
  }

  #identityBy(token: string): Identity {
    if (!this.#auth.enabled) return ANONYMOUS
    const { tokens } = this.#parts
    if (tokens.type === 'simple') {
      const user = tokens.tokens.userOf(token)
      return user === undefined ? IMPOSTOR : this.#userNow(user)
    }
    const claims = tokens.tokens.askerOf(token)
    return claims === undefined ? IMPOSTOR : { type: 'client', ...claims }
  }

  /** Neither a token of this server nor a certificate outlives the user's password. */
  #userNow(user: string): Identity {
    return { type: 'client', user, authRevision: this.#auth.revision }
  }
}

function tokenOf(context: CallContext): string | undefined {
  const [plain, standard] = TOKEN_METADATA
  const token = context.metadata(plain)
  if (token !== undefined) return token
  const authorization = context.metadata(standard)
  return authorization?.startsWith(BEARER) === true
    ? authorization.slice(BEARER.length)
    : authorization
}
