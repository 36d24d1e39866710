/**
 * JSON Web Tokens (RFC 7519) as etcd makes them: signed, good on every member that has the keys, and
 * until they expire. They carry the auth revision of their login, so that they end with the password
 * that it was made with.
 *
 * Why no library: those that check a token at once, as every call needs it, lack EdDSA. Node's own
 * crypto does all but the three parts and their dots.
 */

import { constants, createHmac, sign, timingSafeEqual, verify } from 'node:crypto'
import type { Asker } from '../../../auth/identity.ts'
import { isCount } from '../../../base/field.ts'
import { JWT_METHODS, type JwtSettings } from '../../../config/auth-token.ts'

/** Tokens whose signature was found to be right: checking it takes longer than most calls. */
const KNOWN_MAX = 10_000

interface KnownToken {
  readonly asker: Asker
  /** Seconds since 1970. */
  readonly expires: number
}

export class JwtTokens {
  readonly #settings: JwtSettings
  readonly #wallMs: () => number
  readonly #known = new Map<string, KnownToken>()

  constructor(settings: JwtSettings, wallMs: () => number) {
    this.#settings = settings
    this.#wallMs = wallMs
  }

  /** Undefined where tokens are checked alone. */
  issue({ user, authRevision }: Asker): string | undefined {
    const { method, signingKey, ttlMs } = this.#settings
    if (signingKey === undefined) return undefined
    const exp = Math.floor((this.#wallMs() + ttlMs) / 1000)
    const claims = { exp, revision: authRevision, username: user }
    const signed = `${encode({ alg: method, typ: 'JWT' })}.${encode(claims)}`
    return `${signed}.${this.#sign(signed).toString('base64url')}`
  }

  /** Undefined for what is no token of ours, and for what has expired. */
  askerOf(token: string): Asker | undefined {
    let known = this.#known.get(token)
    if (known === undefined) {
      known = this.#read(token)
      if (known === undefined) return undefined
      if (this.#known.size >= KNOWN_MAX) this.#known.clear()
      this.#known.set(token, known)
    }
    if (this.#wallMs() < known.expires * 1000) return known.asker
    this.#known.delete(token)
    return undefined
  }

  #read(token: string): KnownToken | undefined {
    const [header = '', claims = '', signature = '', ...rest] = token.split('.')
    if (rest.length > 0) return undefined
    // The method is the one that was set, whatever the token says: "none" is one too.
    if (decode(header)?.['alg'] !== this.#settings.method) return undefined
    if (!this.#isSigned(`${header}.${claims}`, Buffer.from(signature, 'base64url')))
      return undefined
    const { exp, revision, username } = decode(claims) ?? {}
    if (typeof exp !== 'number' || !isCount(revision) || typeof username !== 'string') {
      return undefined
    }
    return { asker: { user: username, authRevision: revision }, expires: exp }
  }

  #sign(text: string): Buffer {
    const { method, signingKey } = this.#settings
    const { keys, digest } = JWT_METHODS[method]
    if (signingKey === undefined) throw new Error('there is no key to sign with')
    if (keys === 'secret') return createHmac(digest, signingKey).update(text).digest()
    return sign(digest, Buffer.from(text), { key: signingKey, ...this.#options('sign') })
  }

  #isSigned(text: string, signature: Buffer): boolean {
    const { method, checkingKey } = this.#settings
    const { keys, digest } = JWT_METHODS[method]
    if (keys === 'secret') {
      const expected = this.#sign(text)
      return signature.length === expected.length && timingSafeEqual(signature, expected)
    }
    const key = { key: checkingKey, ...this.#options('verify') }
    return verify(digest, Buffer.from(text), key, signature)
  }

  /** How the methods differ beyond key and digest (RFC 7518 §3). */
  #options(use: 'sign' | 'verify'): object {
    const { method } = this.#settings
    if (method.startsWith('ES')) return { dsaEncoding: 'ieee-p1363' }
    if (!method.startsWith('PS')) return {}
    const { RSA_PKCS1_PSS_PADDING, RSA_PSS_SALTLEN_DIGEST, RSA_PSS_SALTLEN_AUTO } = constants
    const saltLength = use === 'sign' ? RSA_PSS_SALTLEN_DIGEST : RSA_PSS_SALTLEN_AUTO
    return { padding: RSA_PKCS1_PSS_PADDING, saltLength }
  }
}

function encode(part: object): string {
  return Buffer.from(JSON.stringify(part)).toString('base64url')
}

function decode(part: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, 'base64url').toString())
    return typeof value === 'object' && value !== null ? { ...value } : undefined
  } catch {
    return undefined
  }
}
