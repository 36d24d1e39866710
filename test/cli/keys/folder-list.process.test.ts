import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { mustSucceed } from '../../support/success.ts'
import { useSettingsBed } from '../settings-bed.ts'

const { quorate } = useSettingsBed()

beforeAll(async () => {
  for (const key of ['/app/db/host', '/app/db/port', '/app/größe', 'plain'])
    await mustSucceed(quorate(`put ${key} secret`))
})

test.each([
  ['ls', '/app/\nplain\n'],
  ['ls /app/', '/app/db/\n/app/größe\n'],
  ['ls /app', '/app/db/\n/app/größe\n'],
  ['ls /app/db/ --rev 2', '/app/db/host\n'],
  ['ls /none/', ''],
])('%s prints one level', async (command, out) => {
  expect(await quorate(command)).toMatchObject({ code: 0, out, err: '' })
})

test('a flag of ls beats its variable', async () => {
  vi.stubEnv('ETCDCTL_WRITE_OUT', 'json')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await quorate('ls -w simple')).toMatchObject({ code: 0, out: '/app/\nplain\n' })
})

test('ls -w json prints the revision and each entry', async () => {
  expect(JSON.parse((await quorate('ls -w json')).out)).toEqual({
    revision: 5,
    entries: [
      { name: '/app/', key: btoa('/app/'), folder: true },
      { name: 'plain', key: btoa('plain'), folder: false },
    ],
  })
})

describe('ls for a restricted user', () => {
  const bed = useSettingsBed()
  beforeAll(async () => {
    for (const line of [
      'put /app/db/host x',
      ...['root', 'ann', 'bob'].map((name) => `user add ${name}:x`),
      'role add app',
      'role grant-permission app read /app/db/ --prefix',
      'role grant-permission app readwrite /motd',
      'role grant-permission app write /inbox/ --prefix',
      'user grant-role ann app',
      'user grant-role root root',
      'auth enable',
    ])
      await mustSucceed(bed.quorate(line))
  })

  test.each([
    ['ann', 'ann may read the prefix /app/db/, the key /motd'],
    ['bob', 'bob may read no keys'],
  ])('names the keys that %s may read', async (user, hint) => {
    const err = `Error: etcdserver: permission denied: ${hint}\n`
    expect(await bed.quorate(`ls --user ${user}:x`)).toEqual({ code: 1, out: '', err })
  })

  test('lists a permitted folder', async () => {
    expect((await bed.quorate('ls /app/db/ --user ann:x')).out).toBe('/app/db/host\n')
  })
})
