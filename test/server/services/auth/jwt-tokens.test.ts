import { createHmac, generateKeyPairSync, type KeyPairKeyObjectResult } from 'node:crypto'
import { expect, test } from 'vitest'

import {
  JWT_METHODS,
  parseTokenSettings,
  type JwtMethod,
  type JwtSettings,
} from '../../../../src/config/auth-token.ts'
import { JwtTokens } from '../../../../src/server/services/auth/jwt-tokens.ts'

interface PemPair {
  readonly publicKey: string
  readonly privateKey: string
}

function asPem({ publicKey, privateKey }: KeyPairKeyObjectResult): PemPair {
  return {
    publicKey: publicKey.export({ type: 'spki', format: 'pem' }).toString(),
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

const ec = (namedCurve: string): PemPair => asPem(generateKeyPairSync('ec', { namedCurve }))
const rsa = asPem(generateKeyPairSync('rsa', { modulusLength: 2048 }))
const otherRsa = asPem(generateKeyPairSync('rsa', { modulusLength: 2048 }))

const FILES: Readonly<Record<string, string>> = {
  secret: 'a secret of some length',
  'rsa.key': rsa.privateKey,
  'rsa.pub': rsa.publicKey,
  'other.pub': otherRsa.publicKey,
  'ES256.key': ec('P-256').privateKey,
  'ES384.key': ec('P-384').privateKey,
  'ES512.key': ec('P-521').privateKey,
  'EdDSA.key': asPem(generateKeyPairSync('ed25519')).privateKey,
  garbage: 'no key at all',
}

function read(path: string): string {
  const content = FILES[path]
  if (content === undefined) throw new Error(`no such file: ${path}`)
  return content
}

function settingsOf(text: string): JwtSettings {
  const parsed = parseTokenSettings(text, read)
  if (!parsed.ok || parsed.settings.type !== 'jwt') throw new Error(`no JWT settings: ${text}`)
  return parsed.settings
}

function keyFileOf(method: JwtMethod): string {
  const { keys } = JWT_METHODS[method]
  if (keys === 'secret') return 'secret'
  return keys === 'rsa' ? 'rsa.key' : `${method}.key`
}

const NOW_MS = 1_797_607_000_000
const ann = { user: 'ann', authRevision: 7 }
const methods = Object.keys(JWT_METHODS) as JwtMethod[]

test.each(methods)('%s: a token tells its user and revision until it expires', (method) => {
  let nowMs = NOW_MS
  const settings = settingsOf(`jwt,sign-method=${method},priv-key=${keyFileOf(method)},ttl=10m`)
  const tokens = new JwtTokens(settings, () => nowMs)
  const token = tokens.issue(ann) ?? ''
  const [header = '', claims = '', signature = ''] = token.split('.')
  const parts = [header, claims].map((part) => Buffer.from(part, 'base64url').toString())
  expect(parts).toEqual([
    `{"alg":"${method}","typ":"JWT"}`,
    '{"exp":1797607600,"revision":7,"username":"ann"}',
  ])
  // Another process checks it, so nothing is known already.
  expect(new JwtTokens(settings, () => nowMs).askerOf(token)).toEqual(ann)
  expect(tokens.askerOf(token)).toEqual(ann)
  const other = Buffer.from('{"exp":1797607600,"revision":7,"username":"root"}').toString(
    'base64url',
  )
  expect(tokens.askerOf(`${header}.${other}.${signature}`)).toBeUndefined()
  expect(tokens.askerOf(`${header}.${claims}.`)).toBeUndefined()
  nowMs += 600_000
  expect(tokens.askerOf(token)).toBeUndefined()
})

test('no token chooses its own method', () => {
  const settings = settingsOf('jwt,sign-method=RS256,priv-key=rsa.key,pub-key=rsa.pub')
  const tokens = new JwtTokens(settings, () => NOW_MS)
  const claims = Buffer.from('{"exp":1797609999,"revision":7,"username":"root"}').toString(
    'base64url',
  )
  for (const alg of ['none', 'None', 'HS256', 'RS512', '']) {
    const header = Buffer.from(JSON.stringify({ alg, typ: 'JWT' })).toString('base64url')
    // The public key as a secret, which a checker that believes the header would take.
    const forged = createHmac('sha256', rsa.publicKey)
      .update(`${header}.${claims}`)
      .digest('base64url')
    expect(tokens.askerOf(`${header}.${claims}.`)).toBeUndefined()
    expect(tokens.askerOf(`${header}.${claims}.${forged}`)).toBeUndefined()
  }
})

test('claims that are missing or of another kind make no token', () => {
  const settings = settingsOf('jwt,sign-method=HS256,priv-key=secret')
  const tokens = new JwtTokens(settings, () => NOW_MS)
  const good = { exp: 1_797_609_999, revision: 7, username: 'ann' }
  const signed = (claims: unknown): string => {
    const text = ['{"alg":"HS256"}', JSON.stringify(claims)]
      .map((part) => Buffer.from(part).toString('base64url'))
      .join('.')
    return `${text}.${createHmac('sha256', FILES['secret'] ?? '')
      .update(text)
      .digest('base64url')}`
  }
  expect(tokens.askerOf(signed(good))).toEqual(ann)
  for (const wrong of [
    { revision: undefined },
    { revision: '7' },
    { username: undefined },
    { username: 7 },
    { exp: undefined },
    { exp: '1797609999' },
  ]) {
    expect(tokens.askerOf(signed({ ...good, ...wrong }))).toBeUndefined()
  }
  for (const nothing of ['', '.', '..', 'a.b.c', 'a.b.c.d', signed(null), signed('text')]) {
    expect(tokens.askerOf(nothing)).toBeUndefined()
  }
})

test('with the public key alone tokens are checked and not made', () => {
  const signer = new JwtTokens(settingsOf('jwt,sign-method=RS256,priv-key=rsa.key'), () => NOW_MS)
  const checker = new JwtTokens(settingsOf('jwt,sign-method=RS256,pub-key=rsa.pub'), () => NOW_MS)
  expect(checker.askerOf(signer.issue(ann) ?? '')).toEqual(ann)
  expect(checker.issue(ann)).toBeUndefined()
})

test.each([
  ['jwt', 'sign-method has to be one of'],
  ['jwt,sign-method=none', 'sign-method has to be one of'],
  ['jwt,sign-method=RS256', 'RS256 needs priv-key, or pub-key'],
  ['jwt,sign-method=HS256,pub-key=rsa.pub', 'HS256 needs priv-key'],
  ['jwt,sign-method=RS256,priv-key=missing', 'a key cannot be read: no such file'],
  ['jwt,sign-method=RS256,priv-key=garbage', 'a key cannot be read'],
  ['jwt,sign-method=RS256,priv-key=rsa.key,pub-key=other.pub', 'do not match'],
  ['jwt,sign-method=ES256,priv-key=ES384.key', 'the key is of no use for ES256'],
  ['jwt,sign-method=RS256,priv-key=rsa.key,ttl=5', 'ttl has to be a duration'],
  ['jwt,sign-method=RS256,sign-method=RS512', 'sign-method is given twice'],
  ['jwt,RS256', 'expected name=value'],
  ['opaque', 'expected simple or jwt'],
])('--auth-token %s is refused', (text, reason) => {
  const parsed = parseTokenSettings(text, read)
  expect(parsed).toMatchObject({ ok: false, reason: expect.stringContaining(reason) })
})

test('options that nobody knows are told', () => {
  const parsed = parseTokenSettings('jwt,sign-method=HS256,priv-key=secret,color=red', read)
  expect(parsed).toMatchObject({ ok: true, warnings: ['unknown JWT options: color'] })
})
