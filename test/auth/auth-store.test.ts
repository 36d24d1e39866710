import fc from 'fast-check'
import { expect, test } from 'vitest'

import { rangeStart } from '../../src/base/key-range.ts'
import { ZERO_KEY, type Key } from '../../src/base/key.ts'
import { isAuthState, type Permission } from '../../src/auth/auth-state.ts'
import { AuthStore, type AuthError } from '../../src/auth/auth-store.ts'
import { anyPair, anyRange, isEmptyRange } from './support/arbitraries.ts'
import { NaiveAuth, type Command } from './support/naive-auth.ts'

const GREATEST = '\xff\xff\xff\xff' as Key

const user = fc.constantFrom('root', 'ann', 'bob', '')
const role = fc.constantFrom('root', 'reader', 'writer', '')
const type = fc.constantFrom('read', 'write', 'read-write')
const permission = fc
  .record({ type, pair: anyPair })
  .map(({ type: right, pair }): Permission => ({ type: right, ...pair }))

const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ type: fc.constantFrom('enable', 'disable') }),
  fc.record({ type: fc.constantFrom('addUser', 'addUser', 'deleteUser', 'changePassword'), user }),
  fc.record({ type: fc.constantFrom('addRole', 'addRole', 'deleteRole'), role }),
  fc.record({ type: fc.constantFrom('grantRole', 'grantRole', 'revokeRole'), user, role }),
  fc.record({
    type: fc.constantFrom('grantPermission', 'grantPermission', 'revokePermission'),
    role,
    permission,
  }),
)

/** Creates some users and roles first, so that later commands have something to act on. */
const START: readonly Command[] = [
  { type: 'addUser', user: 'root' },
  { type: 'grantRole', user: 'root', role: 'root' },
  { type: 'addUser', user: 'ann' },
  { type: 'addRole', role: 'reader' },
  { type: 'grantRole', user: 'ann', role: 'reader' },
]

function run(store: AuthStore, one: Command): AuthError | undefined {
  switch (one.type) {
    case 'enable':
      return store.enable()
    case 'disable':
      return store.disable()
    case 'addUser':
      return store.addUser(one.user, 'hash', false)
    case 'deleteUser':
      return store.deleteUser(one.user)
    case 'changePassword':
      return store.changePassword(one.user, 'other hash')
    case 'addRole':
      return store.addRole(one.role)
    case 'deleteRole':
      return store.deleteRole(one.role)
    case 'grantRole':
      return store.grantRole(one.user, one.role)
    case 'revokeRole':
      return store.revokeRole(one.user, one.role)
    case 'grantPermission':
      return store.grantPermission(one.role, one.permission)
    case 'revokePermission':
      return store.revokePermission(one.role, one.permission)
  }
}

test('errors, revision and permissions match a naive model after any commands', () => {
  const commands = fc.array(command, { maxLength: 30 })
  const questions = fc.array(anyRange, { minLength: 4, maxLength: 4 })
  fc.assert(
    fc.property(commands, questions, fc.boolean(), (drawn, ranges, isEnabled) => {
      const store = new AuthStore()
      const model = new NaiveAuth()
      const last: Command[] = isEnabled ? [{ type: 'enable' }] : []
      for (const one of [...START, ...drawn, ...last]) {
        expect(run(store, one)).toBe(model.run(one))
        expect(store.revision).toBe(model.revision)
        expect(store.enabled).toBe(model.enabled)
      }
      for (const name of model.users) {
        const found = store.permissionsOf({ user: name, authRevision: store.revision })
        if (!found.ok) throw new Error(found.error)
        for (const range of ranges.filter((one) => !isEmptyRange(one))) {
          const ends = model.permissions.map(({ key, rangeEnd: end }) =>
            end === '' ? `${key}\0` : end,
          )
          const keys = [rangeStart(range) || ZERO_KEY, GREATEST, ...ends] as Key[]
          for (const right of ['read', 'write'] as const) {
            expect(found.permissions.allow(right, range)).toBe(
              model.allows(name, right, range, keys),
            )
          }
        }
      }
      const saved: unknown = JSON.parse(JSON.stringify(store.state()))
      if (!isAuthState(saved)) throw new Error('the state has no form')
      expect(new AuthStore(saved).state()).toEqual(store.state())
    }),
    { numRuns: 250 },
  )
})

function storeWith(...commands: readonly Command[]): AuthStore {
  const store = new AuthStore()
  for (const one of [...START, ...commands]) expect(run(store, one)).toBeUndefined()
  return store
}

const range = { type: 'point', key: 'a' as Key } as const

test('an unknown user, or one authenticated with an old password, has no permissions', () => {
  const store = storeWith({ type: 'enable' })
  const before = { user: 'ann', authRevision: store.revision }
  store.addRole('new')
  expect(store.permissionsOf(before).ok).toBe(true)
  store.changePassword('ann', 'new')
  const { revision } = store
  expect(store.permissionsOf({ user: 'ann', authRevision: revision }).ok).toBe(true)
  expect(store.permissionsOf(before)).toEqual({ ok: false, error: 'auth-old-revision' })
  expect(store.permissionsOf({ user: '', authRevision: 0 })).toEqual({
    ok: false,
    error: 'user-empty',
  })
  const unknown = { ok: false, error: 'permission-denied' }
  expect(store.permissionsOf({ user: 'eve', authRevision: revision })).toEqual(unknown)
})

test('permissions reflect every change immediately', () => {
  const store = storeWith({ type: 'enable' })
  const mayRead = (): boolean => {
    const found = store.permissionsOf({ user: 'ann', authRevision: store.revision })
    return found.ok && found.permissions.allow('read', range)
  }
  expect(mayRead()).toBe(false)
  store.grantPermission('reader', { type: 'read', key: range.key, rangeEnd: '' as Key })
  expect(mayRead()).toBe(true)
  store.deleteRole('reader')
  expect(mayRead()).toBe(false)
})

test('a narrowed permission replaces the old one, even if another starts at the same key', () => {
  const store = storeWith()
  const key = 'a' as Key
  const wide = { key, rangeEnd: 'c' as Key }
  store.grantPermission('reader', { type: 'read', key, rangeEnd: '' as Key })
  store.grantPermission('reader', { type: 'read-write', ...wide })
  store.grantPermission('reader', { type: 'read', ...wide })
  expect(store.role('reader')?.permissions).toEqual([
    { type: 'read', key, rangeEnd: '' },
    { type: 'read', ...wide },
  ])
})

test('an administrator loses access when the password changes or the user is recreated', () => {
  const store = storeWith({ type: 'grantRole', user: 'ann', role: 'root' }, { type: 'enable' })
  const identity = { user: 'ann', authRevision: store.revision }
  store.addRole('new')
  expect(store.problemWithAdministrator(identity)).toBeUndefined()
  store.changePassword('ann', 'new')
  expect(store.problemWithAdministrator(identity)).toBe('auth-old-revision')
  store.deleteUser('ann')
  expect(store.problemWithAdministrator(identity)).toBe('user-not-found')
  expect(store.problemWithAdministrator({ user: '', authRevision: 0 })).toBe('user-empty')
})

test('reports invalidated credentials: for one user, for all, and after adopting a state', () => {
  const store = storeWith({ type: 'addUser', user: 'bob' }, { type: 'enable' })
  const told: (string | undefined)[] = []
  let changes = 0
  store.observe({
    onLogin: () => undefined,
    onChanged: () => changes++,
    onCredentialsRevoked: (name) => told.push(name),
  })
  const before = store.state()
  store.changePassword('ann', 'new')
  store.deleteUser('bob')
  expect(told).toEqual(['ann', 'bob'])
  store.adopt(before)
  expect(told).toEqual(['ann', 'bob', 'ann'])
  store.disable()
  expect(told.at(-1)).toBeUndefined()
  expect(changes).toBe(4)
})

test('lists names in byte order', () => {
  const store = new AuthStore()
  // In UTF-16 the second one comes first.
  for (const name of ['\u{1F600}', '\uFF5E', 'b', 'B']) store.addUser(name, '', false)
  expect(store.userNames).toEqual(['B', 'b', '\uFF5E', '\u{1F600}'])
})

test('accepts a login only for the verified password, and while authentication is on', () => {
  const store = storeWith()
  const logins: string[] = []
  store.observe({
    onLogin: ({ user: name, index }) => logins.push(`${name} ${index}`),
    onChanged: () => undefined,
    onCredentialsRevoked: () => undefined,
  })
  const login = { user: 'ann', tokenHash: new Uint8Array(32), index: 7 }
  const known = store.user('ann')?.credentialRevision ?? 0
  expect(store.login(login, known)).toBe('auth-not-enabled')
  store.enable()
  expect(store.login(login, known)).toBeUndefined()
  expect(store.login({ ...login, user: 'eve' }, known)).toBe('auth-failed')
  store.changePassword('ann', 'new')
  expect(store.login(login, known)).toBe('auth-old-revision')
  expect(logins).toEqual(['ann 7'])
})
