/** The console's API for undo and for past states, on in-memory servers. */

import fc from 'fast-check'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import type {
  PastFolder,
  PreviewResponse,
  RevertResult,
} from '../../../src/console/revert-types.ts'
import { LocalWrites } from '../../../src/console/server/revert/local-writes.ts'
import { startServer, type Server } from '../../../src/embed.ts'
import { etcdError } from '../../../src/server/errors.ts'
import type { Message } from '../../support/clients/grpc-client.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { base64, JsonClient } from '../json-client.ts'
import { acceptAnyPassword } from '../../support/members/any-password.ts'

const FOLDER = { key: base64('/f/'), isFolder: true }
const RANGE = { key: base64('/f/'), range_end: base64('/f0') }

let server: Server
let url: string
let client: JsonClient

beforeAll(async () => {
  server = await startServer()
  ;[url = ''] = server.endpoints
})
beforeEach(async () => {
  await server.clear()
  client = new JsonClient(url)
})
afterAll(() => server.stop())

const textOf = (bytes = ''): string => Buffer.from(bytes, 'base64').toString()

/** Writes keys below /f/ in one transaction, deleting those without a value. */
async function write(values: Readonly<Record<string, string | null>>, lease = 0): Promise<number> {
  const success = Object.entries(values).map(([name, value]) => {
    const key = base64(`/f/${name}`)
    return value === null
      ? { request_delete_range: { key } }
      : { request_put: { key, value: base64(value), lease } }
  })
  const { header } = await client.call('v3/kv/txn', { success })
  return Number(header.revision)
}

async function deleteFolder(): Promise<number> {
  const { header } = await client.call('v3/kv/deleterange', RANGE)
  return Number(header.revision)
}

async function contents(revision = 0): Promise<Record<string, string>> {
  const { kvs = [] } = await client.call('v3/kv/range', { ...RANGE, revision })
  return Object.fromEntries(
    kvs.map(({ key, value }: Message) => [textOf(key).slice(3), textOf(value)]),
  )
}

async function steps<Step extends { next: string | null }>(
  name: string,
  request: object,
): Promise<Step[]> {
  const all: Step[] = []
  for (let after: string | null = ''; after !== null; after = all.at(-1)?.next ?? null) {
    all.push((await client.call(`ui/api/${name}`, { ...FOLDER, ...request, after })) as Step)
  }
  return all
}

async function revert(request: object): Promise<RevertResult[]> {
  const { header } = await client.call('v3/maintenance/status', {})
  return steps('revert', { since: Number(header.revision), ...request })
}

/** Returns the previewed keys as "kind name". */
async function preview(request: object): Promise<string[]> {
  const samples = (await steps<PreviewResponse>('preview', request)).flatMap((one) => one.samples)
  return samples.map(({ kind, key }) => `${kind} ${textOf(key).slice(3)}`)
}

async function fill(count: number): Promise<void> {
  await client.putAll(Array.from({ length: count }, (_, i) => [`/f/${1e5 + i}`, 'v'] as const))
}

test('undoing a deletion leaves leased keys and all later changes in the folder', async () => {
  await client.call('v3/lease/grant', { ID: 7, TTL: 100 })
  await write({ lock: 'held' }, 7)
  await write({ a: '1', b: '1', c: '1' })
  const revisions = [await deleteFolder()]
  await write({ b: 'theirs', c: 'theirs', new: 'theirs' })
  await write({ c: null })
  expect(await preview({ revisions })).toEqual([
    'restore a',
    'conflict b',
    'conflict c',
    'leased lock',
  ])
  expect(await revert({ revisions })).toMatchObject([{ reverted: 1, conflict: { count: 2 } }])
  expect(await contents()).toEqual({ a: '1', b: 'theirs', new: 'theirs' })
})

test("undoing any set of revisions takes back each key's latest run of them, and nothing else", async () => {
  const values = fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.constantFrom(null, '1', '2', '3'))
  const histories = fc.array(fc.tuple(values, fc.boolean()), { minLength: 1, maxLength: 6 })
  const law = fc.asyncProperty(histories, async (history) => {
    await deleteFolder()
    const now: Record<string, string> = {}
    /** The result of undoing the revisions so far. */
    const expected: Record<string, string | undefined> = {}
    const revisions: number[] = []
    for (const [changes, isUndone] of history) {
      const real = Object.entries(changes).filter(([key, value]) => value !== null || key in now)
      if (real.length === 0) continue
      const revision = await write(Object.fromEntries(real))
      if (isUndone) revisions.push(revision)
      for (const [key, value] of real) {
        if (value === null) delete now[key]
        else now[key] = value
        if (!isUndone) expected[key] = now[key]
      }
    }
    if (revisions.length > 0) await revert({ revisions })
    expect(await contents()).toEqual(expected)
  })
  await fc.assert(law, { numRuns: 30 * TEST_FACTOR })
})

test('a large undo is previewed in steps, and written as one revision', async () => {
  await fill(4500)
  const deleted = await deleteFolder()
  const previews = await steps<PreviewResponse>('preview', { revisions: [deleted] })
  expect(previews.map(({ counts }) => counts.restore)).toEqual([2000, 2000, 500])
  const done = await revert({ revisions: [deleted] })
  expect(done).toMatchObject([{ reverted: 4500, revisions: [deleted + 1] }])
  expect(Object.keys(await contents())).toHaveLength(4500)
})

test('an undo of 50,000 keys needs consent to parts, whose revisions undo it again', async () => {
  await fill(50_000)
  const revisions = [await deleteFolder()]
  const count = async () =>
    (await client.call('v3/kv/range', { ...RANGE, count_only: true }))['count']
  expect(await revert({ revisions })).toEqual([{ type: 'needs-parts' }])
  expect(await count()).toBeUndefined()
  const parts = await revert({ revisions, inParts: true })
  expect(parts.map(({ reverted }) => reverted)).toEqual(Array(25).fill(2000))
  expect(await count()).toBe('50000')
  await revert({ revisions: parts.flatMap((part) => part.revisions), inParts: true })
  expect(await count()).toBeUndefined()
})

test('an import that a low --max-txn-ops refuses needs consent to parts', async () => {
  await using strict = await startServer({ maxTxnOps: 3 })
  client = new JsonClient(strict.endpoints[0] ?? '')
  const entries = ['a', 'b', 'c'].map((name) => [base64(`/f/${name}`), base64('1')])
  expect(await revert({ entries })).toEqual([{ type: 'needs-parts' }])
  expect(await contents()).toEqual({})
  expect(await revert({ entries, inParts: true })).toMatchObject([{ reverted: 3 }])
})

test('going back leaves the keys that changed after the preview', async () => {
  const to = await write({ a: '1', b: '1', c: '1' })
  const base = await write({ a: '2', b: '2', c: null, d: '2' })
  expect(await preview({ to })).toEqual(['change a', 'change b', 'restore c', 'delete d'])
  await write({ b: 'late' })
  await revert({ to, base, key: base64('/f/a'), isFolder: false })
  expect(await contents()).toEqual({ a: '1', b: 'late', d: '2' })
  expect(await revert({ to, base })).toMatchObject([{ conflict: { keys: [base64('/f/b')] } }])
  expect(await contents()).toEqual({ a: '1', b: 'late', c: '1' })
})

test('going back and an import both report a key that got a lease after the preview', async () => {
  const to = await write({ a: '1' })
  const base = await write({ a: '2' })
  await client.call('v3/lease/grant', { ID: 8, TTL: 100 })
  await write({ a: 'held', lock: '' }, 8)
  const left = { reverted: 0, conflict: { keys: [base64('/f/a')] } }
  expect(await revert({ to, base })).toMatchObject([left])
  const entries = [[base64('/f/a'), base64('3')]]
  expect(await client.call('ui/api/revert', { ...FOLDER, base, entries })).toMatchObject(left)
})

test.each(['before', 'during'])(
  'a request whose lost attempt took effect %s it reports that write',
  async (moment) => {
    await fill(200)
    const since = await deleteFolder()
    const request = { ...FOLDER, revisions: [since], since }
    const { txn } = LocalWrites.prototype
    const spy = vi.spyOn(LocalWrites.prototype, 'txn')
    onTestFinished(() => spy.mockRestore())
    spy.mockImplementationOnce(async function (this: LocalWrites, sent) {
      await txn.call(this, sent)
      if (moment === 'before') throw etcdError('leader-changed')
      return txn.call(this, sent)
    })
    if (moment === 'before') await expect(revert(request)).rejects.toThrow('leader changed')
    const result = { reverted: 200, conflict: { count: 0 }, revisions: [since + 1] }
    expect(await revert(request)).toMatchObject([result])
  },
)

test('a write without room changes nothing, and names the revision to keep', async () => {
  await fill(300)
  const deleted = await deleteFolder()
  await client.put('quorate/quotas//f/', '{"keys":200}')
  const request = { revisions: [deleted] }
  const keep = `this revert needs revision ${deleted - 1}, so compact no further than that`
  await expect(revert(request)).rejects.toThrow(keep)
  expect(await contents()).toEqual({})
  const spy = vi.spyOn(LocalWrites.prototype, 'txn').mockRejectedValueOnce(etcdError('no-space'))
  onTestFinished(() => spy.mockRestore())
  await expect(revert(request)).rejects.toThrow(keep)
  await client.put('quorate/quotas//f/', '{"keys":2}')
  const entries = ['a', 'b', 'c'].map((name) => [base64(`/f/${name}`), base64('1')])
  await expect(revert({ entries })).rejects.toThrow(/of 2 keys: raise the limit with .{1,2}quorate/)
})

test('a user sees only readable keys, and reverts only writable ones', async () => {
  acceptAnyPassword()
  await write({ a: '1', b: '1', secret: '1' })
  const revisions = [await deleteFolder()]
  await client.enableAuth('/f/a', '/f/c')
  await expect(revert({ revisions })).rejects.toThrow('user name is empty')
  await client.logIn('root', 'root')
  const perm = { permType: 'READWRITE', key: base64('/f/a') }
  await client.call('v3/auth/role/grant', { name: 'reader', perm })
  await client.logIn('ann', 'ann')
  expect(await preview({ revisions })).toEqual(['restore a', 'denied b'])
  const past = await client.call('ui/api/past', { prefix: FOLDER.key })
  expect(past).toMatchObject({ count: 2, isPartial: true, entries: [{}, {}] })
  await expect(preview({ revisions, key: base64('/f/s') })).rejects.toThrow('permission denied')
  expect(await revert({ revisions })).toMatchObject([{ denied: { keys: [base64('/f/b')] } }])
  await client.logIn('root', 'root')
  expect(await contents()).toEqual({ a: '1' })
})

test('a revert is refused from another site, and in a read-only console', async () => {
  await write({ a: '1' })
  const body = JSON.stringify({ ...FOLDER, to: 1 })
  const headers = { origin: 'http://evil.example' }
  expect((await fetch(`${url}/ui/api/revert`, { method: 'POST', headers, body })).status).toBe(403)
  expect(await contents()).toEqual({ a: '1' })
  await using readOnly = await startServer({ console: 'read-only' })
  client = new JsonClient(readOnly.endpoints[0] ?? '')
  await write({ a: '1' })
  await expect(revert({ to: 1 })).rejects.toThrow('read-only')
  expect(await preview({ to: 1 })).toEqual(['delete a'])
})

test.each([
  [{}, 'name either revisions or to'],
  [{ to: 3, revisions: [3] }, 'name either revisions or to'],
  [{ revisions: ['3'] }, 'revisions must be a list of positive integers'],
  [{ to: 0 }, 'to must be a positive integer'],
  [{ to: 2 }, 'has been compacted'],
  [{ revisions: [3] }, 'has been compacted'],
  [{ revisions: [4] }, 'future revision'],
])('a revert of %j is refused', async (request, message) => {
  await write({ a: '1' })
  await client.call('v3/kv/compaction', { revision: await write({ a: '2' }) })
  await expect(revert(request)).rejects.toThrow(message)
})

test('a past folder is listed in pages, by default before its latest change', async () => {
  await fill(150)
  const revision = (await deleteFolder()) - 1
  await client.put('/other', 'later')
  const pages = await steps<PastFolder>('past', { prefix: FOLDER.key })
  expect(pages.map((page) => [page.revision, page.count, page.entries.length])).toEqual([
    [revision, 150, 100],
    [revision, 150, 50],
  ])
  const at = (time: number): Promise<Message> =>
    client.call('ui/api/past', { prefix: FOLDER.key, at: time })
  expect(await at(1000)).toMatchObject({ type: 'found', revision: 1, count: 0 })
  expect(await at(Date.now() + 1e8)).toMatchObject({ type: 'future' })
  await client.call('v3/kv/compaction', { revision: revision + 1 })
  expect(await at(1000)).toMatchObject({ type: 'compacted' })
})

test('an import leaves a key that changed after its preview, and needs its keys in order', async () => {
  const base = await write({ a: '1', b: '1', c: '1' })
  await write({ b: null })
  const entries = ['a', 'b', 'c'].map((name) => [
    base64(`/f/${name}`),
    name === 'c' ? null : base64('2'),
  ])
  const step = (more: object): Promise<Message> =>
    client.call('ui/api/revert', { ...FOLDER, base, entries, ...more })
  await expect(step({ entries: entries.toReversed() })).rejects.toThrow(
    'entries must be in key order',
  )
  expect(await step({})).toMatchObject({
    reverted: 2,
    conflict: { keys: [base64('/f/b')] },
    next: null,
  })
  expect(await contents()).toEqual({ a: '2' })
})
