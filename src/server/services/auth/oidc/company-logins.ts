/**
 * Accepts the tokens of OpenID Connect issuers. A login returns the issuer's token itself, and each
 * member verifies it when it first sees it. So these logins write nothing to the Raft log, and
 * cannot outlast their token.
 */

import { setMaxListeners } from 'node:events'
import { ROOT_USER, type AuthStore } from '../../../../auth/auth-store.ts'
import type { Identity } from '../../../../auth/identity.ts'
import type { Logouts } from '../../../../auth/logouts.ts'
import type { IssuerSettings } from '../../../../config/oidc-issuers.ts'
import { hostOfPeer } from '../login-lanes.ts'
import { tokenIdOf } from '../token-id.ts'
import type { BrowserLogin } from './browser-login.ts'
import type { IssuerPorts } from './issuer-keys.ts'
import type { Issuer, VerifiedToken } from './issuer.ts'
import { tokenRefusal } from './token-errors.ts'

const TOKEN_FORM = /^ey[\w-]+\.[\w-]+\.[\w-]*$/
/** No password is longer, because bcrypt would ignore the rest. */
const PASSWORD_LENGTH_MAX = 72
const TOKEN_LENGTH_MAX = 16 * 1024
/** The total length of the cached tokens. A few thousand fit. */
const KNOWN_LENGTH_MAX = 4 * 1024 * 1024
/** A key that an issuer has withdrawn is accepted for at most this long. */
const REFRESH_MS = 300_000
const RETRY_MS = 15_000

export interface CompanyLoginParts extends Omit<IssuerPorts, 'stopped' | 'onKeysChanged'> {
  readonly auth: AuthStore
  readonly logouts: Logouts
  /** Resolves once everything committed so far is applied. Rejects with a StatusError. */
  readonly awaitRead: () => Promise<void>
}

interface KnownToken extends VerifiedToken {
  readonly tokenId: string
}

export interface AcceptedToken extends VerifiedToken {
  /** Whether the token was missing from this member's cache. */
  readonly isNew: boolean
}

export function isIssuedToken(text: string): boolean {
  return text.length > PASSWORD_LENGTH_MAX && TOKEN_FORM.test(text)
}

export class CompanyLogins {
  /** The URLs of the issuers that are for browser logins. */
  readonly browserIssuers: readonly string[]
  readonly #parts: CompanyLoginParts
  readonly #issuers: Promise<readonly Issuer[]>
  readonly #stopping = new AbortController()
  /** Holds only tokens that named a user, because anyone can get a token from a public issuer. */
  readonly #known = new Map<string, KnownToken>()
  #loaded: readonly Issuer[] = []
  #knownLength = 0
  #refreshedMs = -Infinity

  constructor(settings: readonly IssuerSettings[], parts: CompanyLoginParts) {
    this.browserIssuers = settings.filter(({ clientId }) => clientId).map(({ url }) => url)
    this.#parts = parts
    // Every request to an issuer listens to this signal.
    setMaxListeners(0, this.#stopping.signal)
    const ports = { ...parts, stopped: this.#stopping.signal, onKeysChanged: () => this.#clear() }
    this.#issuers = import('./issuer.ts').then(
      ({ Issuer }) => (this.#loaded = settings.map((one) => new Issuer(one, ports))),
    )
  }

  /** Returns undefined unless `accept` has passed the token, and would pass it again. */
  identityOf(token: string): Identity | undefined {
    const known = this.#known.get(token)
    if (known === undefined) return undefined
    const { auth, wallMs } = this.#parts
    const { user, tokenId, expiresMs } = known
    if (expiresMs <= wallMs() || !this.#mayBeNamed(user)) return undefined
    return { type: 'client', user, authRevision: auth.revision, tokenId, expiresMs }
  }

  /** Rejects with a StatusError unless the token is valid and names a user. */
  async accept(token: string, peerAddress: string): Promise<AcceptedToken> {
    if (token.length > TOKEN_LENGTH_MAX) throw tokenRefusal('the token is longer than 16 KiB')
    const issuer = (await this.#issuers).find((one) => one.isNamedIn(token))
    if (issuer === undefined) throw tokenRefusal("the token's issuer is not in --oidc-issuers")
    const verified = await issuer.verify(token, hostOfPeer(peerAddress))
    const { user } = verified
    // This member may not have applied the user's creation yet.
    if (!this.#mayBeNamed(user)) await this.#parts.awaitRead()
    if (!this.#mayBeNamed(user)) {
      const rule = 'a token can name only a user who was added with --no-password, and never root'
      throw tokenRefusal(`the user ${JSON.stringify(user)} is unknown, or has a password: ${rule}`)
    }
    const tokenId = tokenIdOf(token)
    if (this.#parts.logouts.has(tokenId)) throw tokenRefusal('the token has been logged out')
    const isNew = !this.#known.has(token)
    if (isNew) this.#remember(token, { ...verified, tokenId })
    return { ...verified, isNew }
  }

  async browserLoginOf(url: string): Promise<BrowserLogin | undefined> {
    return (await this.#issuers).find(({ settings }) => settings.url === url)?.browser
  }

  /** Lists each issuer, and whether the latest fetch of its keys has failed. */
  get failures(): [url: string, isFailing: boolean][] {
    return this.#loaded.map(({ settings, keys }) => [settings.url, keys.isFailing])
  }

  /** Runs on every heartbeat. The first one fetches the keys, and nothing waits for that. */
  tick(): void {
    const nowMs = this.#parts.clock.nowMs()
    const isFailing = this.#loaded.some(({ keys }) => keys.isFailing)
    if (nowMs < this.#refreshedMs + (isFailing ? RETRY_MS : REFRESH_MS)) return
    this.#refreshedMs = nowMs
    void this.#issuers.then((all) => Promise.allSettled(all.map(({ keys }) => keys.refresh())))
  }

  forget(tokenIds: ReadonlySet<string>): void {
    for (const [token, { tokenId }] of this.#known) if (tokenIds.has(tokenId)) this.#delete(token)
  }

  stop(): void {
    this.#stopping.abort()
  }

  #mayBeNamed(user: string): boolean {
    return user !== ROOT_USER && this.#parts.auth.user(user)?.noPassword === true
  }

  #remember(token: string, known: KnownToken): void {
    this.#known.set(token, known)
    this.#knownLength += token.length
    for (const oldest of this.#known.keys()) {
      if (this.#knownLength <= KNOWN_LENGTH_MAX) return
      this.#delete(oldest)
    }
  }

  #delete(token: string): void {
    this.#known.delete(token)
    this.#knownLength -= token.length
  }

  #clear(): void {
    this.#known.clear()
    this.#knownLength = 0
  }
}
