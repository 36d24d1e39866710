/** `du` and `quota` against a real server. The tests build on one another. */

import { expect, test } from 'vitest'
import { connect } from '../../../src/client.ts'
import { base64, JsonClient } from '../../console/json-client.ts'
import { until } from '../../support/until.ts'
import { useSettingsBed } from '../settings-bed.ts'

const bed = useSettingsBed()
const out = async (line: string): Promise<string> => (await bed.quorate(line)).out
const err = async (line: string): Promise<string> => (await bed.quorate(line)).err
const metrics = async (): Promise<string> => (await fetch(`${bed.url()}/metrics`)).text()

test('du shows a rewritten key and a deleted folder first, and adds up to the bytes in use', async () => {
  const client = new JsonClient(bed.url())
  for (let i = 0; i < 30; i++) await client.put('/hot', 'x'.repeat(1000))
  await client.putAll(Array.from({ length: 300 }, (_, i) => [`/old/${i}`, 'x']))
  await client.putAll([
    ['/a/\u001b[2J', 'x'],
    ['/b/1', 'x'],
  ])
  await out('del --prefix /old/')
  expect(await out('du --limit 2')).toMatchInlineSnapshot(`
    " SIZE  CURRENT  HISTORY  KEYS  NAME
    31 kB   1.0 kB    30 kB     1  /hot
    19 kB      0 B    19 kB     0  /old/
     67 B     67 B      0 B     2  (2 more)
    50 kB   1.1 kB    49 kB     3  (in total)
    "
  `)
  expect(await out('du /a/')).toContain(String.raw`"/a/\x1b[2J"`)
  const { entries, total } = JSON.parse(await out('du -w json'))
  expect(entries[1]).toMatchObject({ name: '/old/', folder: true, keys: 0, currentBytes: 0 })
  const line = `size_in_use_in_bytes ${total.currentBytes + total.historyBytes}\n`
  await until('the same bytes in use', async () => (await metrics()).includes(line))
})

test('du works under NOSPACE, and doctor points to it', async () => {
  const alarm = { action: 'ACTIVATE', alarm: 'NOSPACE', memberID: 1 }
  await new JsonClient(bed.url()).call('v3/maintenance/alarm', alarm)
  expect(await out('du')).toContain('/hot')
  expect(await out('doctor')).toMatch(/quorate\s+du/)
  await out('alarm disarm')
})

test.each(['du --limit 0', 'quota set /a/', 'quota set /a/ --bytes lots', 'quota set  --keys 1'])(
  '"%s" is a usage error',
  async (line) => expect((await bed.quorate(line)).code).toBe(2),
)

test('the list, doctor and the metric show the use of a quota', async () => {
  expect(await out('quota list')).toBe('No folder has a quota.\n')
  expect(await metrics()).not.toMatch(/^quorate_folder_quota/m)
  expect(await out('quota set /b/ --keys 5 --bytes 1MB')).toBe(
    'Set the quota of /b/ to 5 keys and 1.0 MB.\n',
  )
  for (const key of [2, 3]) await out(`put /b/${key} x`)
  expect(await out('doctor')).not.toContain('/b/')
  await out('put /b/4 x')
  expect(await out('doctor')).toContain('The folder "/b/" uses 80% of its quota of 5 keys.')
  expect(await metrics()).toContain('quorate_folder_quota_used_ratio{resource="keys"} 0.8')
  expect(JSON.parse(await out('quota list -w json')).quotas).toMatchObject([
    { name: '/b/', keys: { used: 4, limit: 5 }, bytes: { limit: 1_000_000 } },
  ])
})

test('quota set notes a prefix without a slash, and keeps the prefix', async () => {
  expect(await bed.quorate('quota set /c --keys 5')).toMatchObject({
    code: 0,
    out: 'Set the quota of /c to 5 keys, with no limit for bytes.\n',
    err: expect.stringContaining('without a final slash'),
  })
  expect(await err('quota set /c/ --keys 5')).toBe('')
})

test('every kind of client gets the same refusal', async () => {
  expect(await err('quota set /b/ --keys 4')).toContain('already uses 100%')
  const message =
    'etcdserver: the folder "/b/" would exceed its quota of 4 keys: delete keys there, or raise the limit with "quorate quota set"'
  expect(await err('put /b/5 x')).toBe(`Error: ${message}\n`)
  const json = new JsonClient(bed.url())
  await json.call('v3/lease/grant', { ID: 7, TTL: 600 })
  await expect(json.put('/b/5', 'x')).rejects.toThrow(/"code": ?8/)
  for (const path of ['v3/lock/lock', 'v3/election/campaign']) {
    await expect(json.call(path, { name: base64('/b/l'), lease: 7 })).rejects.toThrow(/"code": ?8/)
  }
  await using library = await connect({ endpoints: [bed.url()] })
  await expect(library.put('/b/5', 'x')).rejects.toMatchObject({ message })
})

test('a schema for all keys does not apply to quotas', async () => {
  await bed.quorate('schema set ** -', '{"type":"integer"}')
  expect(await bed.quorate('quota set /b/ --keys 3')).toMatchObject({ code: 0 })
  expect(await bed.quorate('schema delete **')).toMatchObject({ code: 0 })
})

test('with logins, only root changes a quota, and only a writer learns of one', async () => {
  const json = new JsonClient(bed.url())
  await json.enableAuth('/a/', '/a0')
  const [root, ann] = ['--user root:root', '--user ann:ann']
  await out(`role grant-permission reader readwrite q --prefix ${root}`)
  for (const line of ['put quorate/quotas//b/ {"keys":9}', 'del q --prefix', 'put /b/5 x', 'du']) {
    expect(await err(`${line} ${ann}`), line).toContain('permission denied')
  }
  expect(await out(`del quorate/quotas/x --prefix ${ann}`)).toBe('0\n')
  await json.logIn('ann', 'ann')
  await expect(json.call('ui/api/sizes', {})).rejects.toThrow('permission denied')
  expect(JSON.stringify(await json.call('ui/api/diagnosis', {}))).not.toContain('/b/')
  await json.logIn('root', 'root')
  expect(JSON.stringify(await json.call('ui/api/diagnosis', {}))).toContain('/b/')
  expect(await out(`quota delete /b/ ${root}`)).toBe('Deleted the quota of /b/.\n')
  expect(await out(`put /b/5 x ${root}`)).toBe('OK\n')
  expect(await err(`quota delete /b/ ${root}`)).toContain('has no quota')
})
