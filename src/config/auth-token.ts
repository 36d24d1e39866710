/**
 * `--auth-token`: the proof of a client's identity after login, `simple`, or `jwt` with options:
 * `jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=10m`.
 */

import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto'
import { reasonOf } from '../base/reason.ts'
import type { ReadFile } from '../tls/tls-files.ts'
import { parseDurationMs } from './durations.ts'

/** By the name that JWTs give the method: its keys, and the digest it is made of. */
export const JWT_METHODS = {
  HS256: { keys: 'secret', digest: 'sha256' },
  HS384: { keys: 'secret', digest: 'sha384' },
  HS512: { keys: 'secret', digest: 'sha512' },
  RS256: { keys: 'rsa', digest: 'sha256' },
  RS384: { keys: 'rsa', digest: 'sha384' },
  RS512: { keys: 'rsa', digest: 'sha512' },
  PS256: { keys: 'rsa', digest: 'sha256' },
  PS384: { keys: 'rsa', digest: 'sha384' },
  PS512: { keys: 'rsa', digest: 'sha512' },
  ES256: { keys: 'ec', digest: 'sha256', curve: 'prime256v1' },
  ES384: { keys: 'ec', digest: 'sha384', curve: 'secp384r1' },
  ES512: { keys: 'ec', digest: 'sha512', curve: 'secp521r1' },
  EdDSA: { keys: 'ed25519', digest: undefined },
} as const satisfies Record<string, { keys: string; digest: string | undefined; curve?: string }>

export type JwtMethod = keyof typeof JWT_METHODS

export interface JwtSettings {
  readonly type: 'jwt'
  readonly method: JwtMethod
  /** Undefined where tokens are checked alone. */
  readonly signingKey: KeyObject | undefined
  readonly checkingKey: KeyObject
  readonly ttlMs: number
}

export type TokenSettings = { readonly type: 'simple' } | JwtSettings

export type ParsedTokenSettings =
  | { readonly ok: true; readonly settings: TokenSettings; readonly warnings: readonly string[] }
  /** Why the text is no value of the flag. */
  | { readonly ok: false; readonly reason: string }

const DEFAULT_TTL_MS = 300_000
const JWT_OPTIONS = ['sign-method', 'priv-key', 'pub-key', 'ttl']

export function parseTokenSettings(text: string, readFile: ReadFile): ParsedTokenSettings {
  const [type, ...pairs] = text.split(',')
  const options = new Map<string, string>()
  for (const pair of pairs) {
    const [name = '', value, ...rest] = pair.split('=')
    if (value === undefined || rest.length > 0) return refused(`expected name=value, not "${pair}"`)
    if (options.has(name)) return refused(`${name} is given twice`)
    options.set(name, value)
  }
  if (type === 'simple') return { ok: true, settings: { type }, warnings: [] }
  if (type !== 'jwt') return refused('expected simple or jwt')
  const parsed = jwtSettings(options, readFile)
  if (typeof parsed === 'string') return refused(parsed)
  const unknown = [...options.keys()].filter((name) => !JWT_OPTIONS.includes(name))
  const warnings = unknown.length === 0 ? [] : [`unknown JWT options: ${unknown.join(', ')}`]
  return { ok: true, settings: parsed, warnings }
}

/** Or why there are none. */
function jwtSettings(
  options: ReadonlyMap<string, string>,
  readFile: ReadFile,
): JwtSettings | string {
  const method = options.get('sign-method') ?? ''
  if (!isMethod(method)) {
    return `sign-method has to be one of ${Object.keys(JWT_METHODS).join(', ')}`
  }
  const ttl = options.get('ttl')
  const ttlMs = ttl === undefined || ttl === '' ? DEFAULT_TTL_MS : parseDurationMs(ttl)
  if (ttlMs === undefined) return `ttl has to be a duration such as 10m, not "${ttl}"`
  try {
    const keys = readKeys(method, options, readFile)
    return typeof keys === 'string' ? keys : { type: 'jwt', method, ...keys, ttlMs }
  } catch (error) {
    return `a key cannot be read: ${reasonOf(error)}`
  }
}

type Keys = Pick<JwtSettings, 'signingKey' | 'checkingKey'>

/** Throws where a file cannot be read or holds no key. */
function readKeys(
  method: JwtMethod,
  options: ReadonlyMap<string, string>,
  readFile: ReadFile,
): Keys | string {
  const privateFile = options.get('priv-key') ?? ''
  const publicFile = options.get('pub-key') ?? ''
  const { keys } = JWT_METHODS[method]
  if (keys === 'secret') {
    if (privateFile === '') return `${method} needs priv-key`
    const secret = Buffer.from(readFile(privateFile))
    if (secret.length === 0) return `${privateFile} is empty`
    const key = createSecretKey(secret)
    return { signingKey: key, checkingKey: key }
  }
  const signingKey =
    privateFile === '' ? undefined : createPrivateKey(Buffer.from(readFile(privateFile)))
  const given = publicFile === '' ? undefined : createPublicKey(Buffer.from(readFile(publicFile)))
  const checkingKey = signingKey === undefined ? given : createPublicKey(signingKey)
  if (checkingKey === undefined) return `${method} needs priv-key, or pub-key to check tokens alone`
  if (given !== undefined && !given.equals(checkingKey)) return 'pub-key and priv-key do not match'
  if (!fits(method, checkingKey)) return `the key is of no use for ${method}`
  return { signingKey, checkingKey }
}

function fits(method: JwtMethod, { asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
  const known = JWT_METHODS[method]
  if (known.keys !== asymmetricKeyType) return false
  return !('curve' in known) || known.curve === asymmetricKeyDetails?.namedCurve
}

function isMethod(name: string): name is JwtMethod {
  return Object.hasOwn(JWT_METHODS, name)
}

function refused(reason: string): ParsedTokenSettings {
  return { ok: false, reason }
}
