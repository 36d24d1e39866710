/** `apply` and `revert` with programs that follow the folder, on Quorate and on etcd. */

import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import type { ConfigOptions } from '../../../src/client.ts'
import { EtcdClient } from '../../../src/client/etcd-client.ts'
import { FolderCache } from '../../../src/client/settings/config-layers.ts'
import { RemoteKeys } from '../../../src/revert/remote-keys.ts'
import { SettingsService } from '../../../src/codec/generated/settingspb.ts'
import { startCluster, watchConfig } from '../../../src/embed.ts'
import { decodeKeyValue, keyOf } from '../../../src/mvcc/kv.ts'
import { etcdError } from '../../../src/server/errors.ts'
import { builtEmbed } from '../../console/built-embed.ts'
import { open, operator } from '../../client/library/support.ts'
import { base64, JsonClient } from '../../console/json-client.ts'
import { k } from '../../server/support/requests.ts'
import { deferred } from '../../support/deferred.ts'
import { PATIENCE_MS, PATIENT_TIMEOUTS } from '../../support/patience.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { findEtcd, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { runInProcess } from '../in-process.ts'

const WAIT = `--wait ${PATIENCE_MS}ms`
const UNFINISHED = /revision \d+ is rejected: .* has stopped halfway/
const LEASE = /quorate-writing-([1-9a-f][\da-f]+)/
const schema = z.object({ n: z.coerce.number() })
const bed = new TestBed()
let endpoints: string[]
afterAll(() => bed.cleanUp())

async function quorate(line: string, stdin = ''): Promise<{ code: unknown; text: string }> {
  const env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: endpoints.join() }
  const { code, stdout, stderr } = await runInProcess(line.split(' '), stdin, env)
  return { code, text: stdout.toString() + stderr }
}

async function ok(line: string, stdin?: string): Promise<string> {
  const { code, text } = await quorate(line, stdin)
  expect(code, text).toBe(0)
  return text
}

const apply = (folder: string, flags = ''): string =>
  `apply ${folder} - --format json --yes ${flags}`.trim()

/** Returns a file with `count` keys in each of the folders `a`, `m` and `z`. */
function many(value: string, count = 150): string {
  const folder = Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, value]))
  return JSON.stringify({ a: folder, m: folder, z: folder })
}

/** `states` has the distinct values of each state, so half of a write shows as "old,new". */
async function follow(folders: string | string[], options: ConfigOptions<unknown> = {}) {
  const [states, problems] = [[] as string[], [] as string[]]
  const note = (value: unknown): number =>
    states.push([...new Set(JSON.stringify(value).match(/old|new/g))].join())
  const onProblem = (problem: string): number => problems.push(problem)
  const config = await watchConfig(folders, { endpoints, onChange: note, onProblem, ...options })
  onTestFinished(() => config.close())
  note(config.value)
  return { config, states, problems }
}

async function untilListed(folder: string, count: number, login = ''): Promise<void> {
  const listed = async () =>
    JSON.parse(await ok(`watchers ${folder} -w json${login}`)).watches.length
  await expect.poll(listed).toBe(count)
}

function beforeWrite(action: () => Promise<unknown>): void {
  const spy = vi.spyOn(RemoteKeys.prototype, 'txn')
  spy.mockImplementationOnce(async function (this: RemoteKeys, request) {
    await action()
    return this.txn(request)
  })
  onTestFinished(() => spy.mockRestore())
}

/** Runs `action` before the second transaction with data. */
function midway(action: () => Promise<unknown>): void {
  const { txn } = RemoteKeys.prototype
  const sent: Promise<unknown>[] = []
  const spy = vi.spyOn(RemoteKeys.prototype, 'txn').mockImplementation(async function (
    this: RemoteKeys,
    request,
  ) {
    if (request.success?.[0]?.request?.case !== 'requestTxn') return txn.call(this, request)
    const before = sent.length === 1 ? sent[0]!.then(action) : sent.at(-1)
    const response = Promise.resolve(before).then(() => txn.call(this, request))
    sent.push(response)
    return response
  })
  onTestFinished(() => spy.mockRestore())
}

/** Writes only the first keys of `a`. Returns a function that ends the writer's lease. */
async function failMidway(folder: string, file = many('new')): Promise<() => Promise<unknown>> {
  midway(() => Promise.reject(new Error('killed')))
  vi.spyOn(RemoteKeys.prototype, 'revoke').mockResolvedValue(undefined)
  expect((await quorate(apply(folder), file)).code).toBe(1)
  vi.restoreAllMocks()
  const [, lease] = LEASE.exec(await ok(`get ${folder} --prefix --keys-only`))!
  return () => operator({ endpoints }).lease.leaseRevoke({ id: BigInt(`0x${lease}`) })
}

/** Resolves once a command polls the marker of another writer. */
async function waitingForWriter(): Promise<void> {
  const range = vi.spyOn(RemoteKeys.prototype, 'range')
  await expect.poll(() => range.mock.lastCall?.[0].key).toContain('quorate-writing')
  range.mockRestore()
}

async function currentRevision(): Promise<number> {
  return (await operator({ endpoints }).maintenance.status({})).header!.revision
}

function writesAsOneState(): void {
  test('a write of several transactions reaches each follower as one state', async () => {
    await ok(apply('/big/x/'), many('old'))
    await ok('put /big/x/m/own old')
    const revision = /revision (\d+)/.exec(
      (await quorate('diff /big/x/ --from-prefix /big/x/')).text,
    )![1]
    await ok('del /big/x/m/own')
    await ok(apply('/big/x/'), '{"a": {"first": "old"}, "z": {"last": "old"}}')
    const all = await Promise.all(
      ['/big/', '/big/x/', '/big/x/m/', ['/big/x/a/', '/big/x/z/']].map((one) => follow(one)),
    )
    let late: ReturnType<typeof follow> | undefined
    midway(async () => void (late ??= follow('/big/x/')))
    await ok(apply('/big/x/', '--prune'), many('new'))
    for (const { states } of all) await expect.poll(() => states).toEqual(['old', 'new'])
    expect((await late!).states).toEqual(['new'])
    await ok(`revert /big/x/ --prefix --rev ${revision} --yes`)
    for (const { states } of all) await expect.poll(() => states).toEqual(['old', 'new', 'old'])
    expect(all.flatMap(({ problems }) => problems)).toEqual([])
    expect(await ok('get /big/ --prefix --keys-only')).not.toContain('quorate-writing')
  })

  test('followers reject an unfinished write until it is repeated', async () => {
    await ok(apply('/dead/'), many('old'))
    const { states, problems } = await follow('/dead/')
    const expire = await failMidway('/dead/')
    await expire()
    await expect.poll(() => problems).toEqual([expect.stringMatching(UNFINISHED)])
    await ok('put /dead/z/k0 new')
    await expect.poll(() => problems).toHaveLength(2)
    await ok(apply('/dead/'), many('new'))
    await expect.poll(() => states).toEqual(['old', 'new'])
  })

  test('a follower that starts after an unfinished write takes the settings before it', async () => {
    await ok(apply('/later/'), many('old'))
    const expire = await failMidway('/later/')
    await expire()
    const all = [await follow('/later/'), await follow(['/later/z/', '/later/a/'])]
    for (const { problems } of all)
      await expect.poll(() => problems).toEqual([expect.stringMatching(UNFINISHED)])
    await ok(apply('/later/'), many('new'))
    for (const { states } of all) await expect.poll(() => states).toEqual(['old', 'new'])
    expect((await follow('/later/')).states).toEqual(['new'])
  })

  test('a change in another layer, a lock and a compaction leave a rejection in force', async () => {
    await ok(apply('/stay/app/'), many('old'))
    await ok('put /stay/shared/a old')
    const [layers, cacheFile] = [['/stay/shared/', '/stay/app/'], `${bed.temporaryDirectory()}/c`]
    const expire = await failMidway('/stay/app/')
    const reads = vi.spyOn(FolderCache.prototype, 'state')
    onTestFinished(() => reads.mockRestore())
    const early = follow(layers, { cacheFile })
    await expect.poll(() => reads.mock.lastCall).toBeDefined()
    await expire()
    const { config, states, problems } = await early
    await expect.poll(() => problems).toEqual([expect.stringMatching(UNFINISHED)])
    const db = await open({ endpoints })
    const lease = await db.lease({ ttl: 600 })
    await db.put('/stay/app/lock', '', { lease })
    await lease.revoke()
    await db.put('/stay/shared/b', 'old')
    await expect.poll(() => problems).toHaveLength(2)
    expect(states).toEqual(['old'])
    await config.close()
    await ok(`compaction ${await currentRevision()}`)
    expect((await follow(layers, { cacheFile })).states).toEqual(['old'])
    await expect(follow(layers)).rejects.toThrow(UNFINISHED)
    expect((await quorate('export /stay/app/')).text).toContain('/stay/app/ is half-written')
  })

  test('a revert accepts the last revision of a finished write, but not the one before', async () => {
    await ok(apply('/last/'), many('old'))
    const { kvs } = await operator({ endpoints }).kv.range({
      key: k('/last/'),
      rangeEnd: k('/last0'),
    })
    const last = Math.max(...kvs.map((one) => decodeKeyValue(one).modRevision))
    await ok('put /last/a/k0 new')
    const revert = (revision: number) => quorate(`revert /last/ --prefix --yes --rev ${revision}`)
    expect((await revert(last - 1)).text).toContain('half-written')
    expect(await revert(last)).toEqual({
      code: 0,
      text: expect.stringContaining('Reverted 1 key.'),
    })
  })

  test('a repeat waits for the writer, and reaches a folder that it leaves as it is', async () => {
    await ok(apply('/again/'), many('old', 50))
    const before = await currentRevision()
    const all = [await follow('/again/'), await follow('/again/a/')]
    const expire = await failMidway('/again/', many('new', 50))
    const repeat = ok(apply('/again/'), many('new', 50))
    await waitingForWriter()
    await expire()
    expect(await repeat).toContain(`--rev ${before}`)
    for (const { states } of all) await expect.poll(() => states).toEqual(['old', 'new'])
  })

  test('only a repeat, an undo or --force ends a dead write', async () => {
    const flat = (value: string, count: number) => JSON.stringify(JSON.parse(many(value, count)).a)
    await ok(apply('/end/'), flat('old', 9000))
    const markers = async () =>
      (await ok('get /end/ --prefix --keys-only')).match(/\w+(?=\.quorate-writing)/g) ?? []
    const revert = (words: string) => quorate(`revert --prefix --yes ${words}`)
    const die = async () => (await failMidway('/end/', flat('new', 200)))()
    const before = await currentRevision()
    await die()
    const left = { code: 3, text: expect.stringContaining(`revert to revision ${before}`) }
    const [first] = await markers()
    expect(await quorate(apply('/end/', '--dry-run'), '{"other": 1}')).toEqual(left)
    expect(await quorate(apply('/end/'), `{"${first}": 1}`)).toEqual(left)
    const halfway = await currentRevision()
    expect((await revert(`/end/ --rev ${before}`)).code).toBe(0)
    expect(await markers()).toEqual([])
    expect(await revert(`/end/ --rev ${halfway}`)).toEqual({
      code: 1,
      text: expect.stringContaining(`go back to revision ${before}, or add --force`),
    })
    expect((await revert(`/end/ --rev ${halfway} --force`)).code).toBe(0)
    await ok(apply('/end/'), flat('old', 200))
    await die()
    const dump = await ok('get /end/ --prefix -w json')
    const copy = 'apply /end2/ - --format json --from-prefix /end/ --yes'
    expect((await quorate(copy, dump)).text).toContain('the source is half-written')
    await ok(apply('/end/', '--force'), '{"other": 1}')
    expect(await markers()).toEqual([])
    await ok(apply('/end/'), flat('old', 200))
    await die()
    await revert(`/end/ --rev ${await currentRevision()} --force`)
    expect(await markers()).toEqual([])
  })

  test('a put of markers that timed out leaves none, however late it is applied', async () => {
    const { txn, revoke } = RemoteKeys.prototype
    const spy = vi.spyOn(RemoteKeys.prototype, 'txn')
    onTestFinished(() => void vi.restoreAllMocks())
    vi.spyOn(RemoteKeys.prototype, 'revoke').mockImplementation(async function (
      this: RemoteKeys,
      lease,
    ) {
      const [late] = spy.mock.calls[0]!
      await txn.call(this, late)
      await revoke.call(this, lease)
      await txn.call(this, late)
    })
    await ok(apply('/retry/'), many('new'))
    expect(await ok('get /retry/ --prefix --keys-only')).not.toContain('quorate-writing')
  })

  test('a write leaves the markers of one that has died since its review', async () => {
    const { txn } = RemoteKeys.prototype
    vi.spyOn(RemoteKeys.prototype, 'txn').mockImplementationOnce(async function (
      this: RemoteKeys,
      request,
    ) {
      vi.restoreAllMocks()
      await ok('put /elsewhere 1')
      const expire = await failMidway('/both/', many('old'))
      await expire()
      return txn.call(this, request)
    })
    expect((await quorate(apply('/both/'), many('new'))).code).toBe(3)
    expect((await quorate('export /both/')).text).toContain('/both/ is half-written')
  })

  test('export and --from-prefix wait for a write, and refuse a dead one until a repair', async () => {
    await ok(apply('/from/'), many('old'))
    const expire = await failMidway('/from/')
    const copying = quorate('apply /into/ --from-prefix /from/ --yes')
    await waitingForWriter()
    await expire()
    expect(await copying).toMatchObject({ code: 1, text: expect.stringContaining('half-written') })
    await ok(apply('/from/'), many('new'))
    expect(await ok('export /from/')).toContain('k1: new')
  })

  test('--if-unchanged-since refuses a put or a deletion, but not a lock or another folder', async () => {
    const compared = async () =>
      /^Compared with revision (\d+)$/m.exec(
        (await quorate('diff /u/ - --format json', '{}')).text,
      )![1]!
    const guarded = (revision: string, file: string) =>
      quorate(apply('/u/', `--if-unchanged-since ${revision}`), file)
    await ok(apply('/u/'), '{"a": 1, "b": 1}')
    const first = await compared()
    const db = await open({ endpoints })
    await db.put('/u/lock', '', { lease: await db.lease({ ttl: 600 }) })
    await db.put('/other', '')
    expect((await guarded(first, '{"a": 2}')).code).toBe(0)
    expect((await guarded(first, '{"a": 2}')).code).toBe(0)
    expect(await guarded(first, '{"a": 3}')).toEqual({
      code: 4,
      text: expect.stringContaining(`1 key changed after revision ${first}:\n  /u/a`),
    })
    const second = await compared()
    await ok('del /u/b')
    expect((await guarded(second, '{"a": 3}')).code).toBe(4)
    expect((await guarded('999999', '{"a": 3}')).code).toBe(4)
    await ok(`compaction ${await compared()}`)
    expect(await guarded(second, '{"b": 1}')).toEqual({
      code: 4,
      text: expect.stringContaining('is compacted'),
    })
    expect((await guarded(second, '{"a": 3}')).code).toBe(0)
  })
}

const etcd = findEtcd()
describe.skipIf(isMissing(etcd))(suiteName('etcd', etcd), () => {
  beforeAll(async () => {
    endpoints = [(await bed.startEtcd(programOf(etcd))).clientUrl]
  })
  writesAsOneState()

  test('--wait refuses before it writes', async () => {
    const { code, text } = await quorate(apply('/w/', WAIT), '{"n": 1}')
    expect([code, await ok('get /w/n')]).toEqual([1, ''])
    expect(text).toContain('etcd keeps no reports')
  })
})

describe('one member', () => {
  beforeAll(async () => {
    const server = await builtEmbed().startServer({ bcryptCost: 4 })
    endpoints = [...server.endpoints]
    return () => server.stop()
  })
  writesAsOneState()

  test('a repeat with nothing left to write ends the rejection, and diff asks for it', async () => {
    await ok(apply('/rest/'), '{"a": "old"}')
    const { states } = await follow('/rest/')
    const diff = () => quorate('diff /rest/ - --format json', '{"a": "new"}')
    await ok('put /rest/a.quorate-writing-0 -')
    await ok('put /rest/a new')
    await expect.poll(() => ok('watchers /rest/')).toContain('REJECTED')
    expect(await diff()).toEqual({ code: 1, text: expect.stringContaining('Remove the markers') })
    await ok(apply('/rest/', WAIT), '{"a": "new"}')
    expect(states).toEqual(['old', 'new'])
    expect((await diff()).code).toBe(0)
  })

  test('/kv/ never serves a part of a write', async () => {
    const get = () => fetch(`${endpoints[0]}/kv/plain/`)
    const read = async () => (await get()).json()
    await ok(apply('/plain/'), many('old'))
    const expire = await failMidway('/plain/')
    expect(await read()).toEqual(JSON.parse(many('old')))
    await expire()
    expect(await read()).toEqual(JSON.parse(many('old')))
    await ok(`compaction ${await currentRevision()}`)
    const refused = await get()
    expect([refused.status, await refused.text()]).toEqual([503, expect.stringMatching(/halfway/)])
    await ok(apply('/plain/'), many('new'))
    expect(await read()).toEqual(JSON.parse(many('new')))
  })

  test('a writer that has lost its lease still finishes', async () => {
    const flat = (value: string) => JSON.stringify(JSON.parse(many(value, 300)).a)
    await ok(apply('/late/'), flat('old'))
    const { states } = await follow('/late/')
    const { kv, lease } = operator({ endpoints })
    midway(async () => {
      const { kvs } = await kv.range({ key: k('/late/'), rangeEnd: k('/late0') })
      await lease.leaseRevoke({ id: BigInt(`0x${LEASE.exec(kvs.map(keyOf).join())![1]}`) })
    })
    await ok(apply('/late/'), flat('new'))
    await expect.poll(() => states).toEqual(['old', 'new'])
  })

  test('a write that is refused from its start leaves no marker', async () => {
    await ok('quota set /tight/ --keys 10')
    expect((await quorate(apply('/tight/'), many('new', 200))).code).toBe(1)
    expect(await ok('get /tight/ --prefix')).toBe('')
  })

  test('a refused marker stops an apply unless it is forced, but never a revert', async () => {
    await ok(apply('/full/'), '{"n": 1}')
    const { header } = await operator({ endpoints }).maintenance.status({})
    const spy = vi.spyOn(RemoteKeys.prototype, 'grant').mockRejectedValue(etcdError('no-space'))
    onTestFinished(() => spy.mockRestore())
    expect(await quorate(apply('/full/'), many('new'))).toEqual({
      code: 1,
      text: expect.stringMatching(/after writing 0 of 450 keys: .*--force/),
    })
    expect(await ok(apply('/full/', '--force'), many('new'))).toContain('Wrote 450 keys')
    const undo = `revert /full/ --prefix --rev ${header!.revision} --yes`
    expect(await ok(undo)).toMatch(/Reverted 450 keys.*may see a part of this write/s)
  })

  test('markers pass schemas and quotas, stay out of the history, and spare a small write', async () => {
    await ok('schema set /q/** -', '{"type": "string", "minLength": 3}')
    await ok('quota set /q/ --keys 450')
    for (const value of ['old', 'new'])
      expect(await ok(apply('/q/'), many(value))).not.toContain('Warning')
    expect(await ok('history /q/ --prefix')).not.toContain('quorate-writing')
    const revision = async () =>
      (await operator({ endpoints }).maintenance.status({})).header!.revision
    const before = await revision()
    await ok(apply('/q/'), many('old', 40))
    expect(await revision()).toBe(before + 1)
  })

  const step = (folder: string, more: object) =>
    new JsonClient(endpoints[0]!).call('ui/api/revert', {
      key: base64(folder),
      isFolder: true,
      ...more,
    })
  const entry = (key: string) => ({ entries: [[base64(key), base64('new')]] })

  test('an import of several steps in the console reaches a follower as one state', async () => {
    await ok(apply('/ui/'), '{"a": "old", "b": "old"}')
    const { states, problems } = await follow('/ui/')
    const since = await currentRevision()
    const { lease } = await step('/ui/', { ...entry('/ui/a'), since, hasMore: true })
    await step('/ui/', { ...entry('/ui/b'), since, lease })
    await expect.poll(() => states).toEqual(['old', 'new'])
    expect(problems).toEqual([])
  })

  test.each(['continues', 'repeats', 'undoes', 'reverts'])(
    'the console ends a stopped import if it %s it',
    async (way) => {
      const top = `/${way}/`
      const isHalfWritten = async () => (await quorate(`export ${top}`)).code === 1
      await ok(apply(top), '{"a": "old", "b": "old"}')
      const since = await currentRevision()
      const { lease, revisions } = await step(top, {
        ...entry(`${top}a`),
        lastKey: base64(`${top}b`),
        hasMore: true,
      })
      await ok(`lease revoke ${BigInt(lease).toString(16)}`)
      await step(top, entry(`${top}other`))
      await step(top, { revisions: [since] })
      if (way === 'repeats') await step(top, entry(`${top}a`))
      expect(await isHalfWritten()).toBe(true)
      const requests = {
        continues: { ...entry(`${top}b`), lease, since },
        repeats: entry(`${top}b`),
        undoes: { revisions },
        reverts: { to: since },
      }
      await step(top, requests[way as 'undoes'])
      expect(await isHalfWritten()).toBe(false)
    },
  )

  test('--wait succeeds for followers above, below and behind another layer, and with nothing to change', async () => {
    await ok(apply('/w/'), '{"app": {"n": 1, "sub": {"n": 1}}, "canary": {"n": 9}}')
    await Promise.all(
      ['/w/', '/w/app/', '/w/app/sub/', ['/w/app/', '/w/canary/'], '/w/canary/'].map((one) =>
        follow(one),
      ),
    )
    await untilListed('/w/app', 4)
    expect(await ok(apply('/w/app/', WAIT), '{"n": 2}')).toContain('Applied by 4 followers.')
    expect(await ok(apply('/w/app/', WAIT), '{"n": 2}')).toBe(
      'Nothing to change.\nApplied by 4 followers.\n',
    )
  })

  test('--wait and watchers name a follower that rejects, and a client that does not report', async () => {
    await ok(apply('/r/'), '{"n": 1}')
    await Promise.all([follow('/r/', { name: 'strict', schema }), follow('/r/', { name: 'lax' })])
    const silent = (await open({ endpoints })).watch('/r/n')
    void silent.next().catch(() => undefined)
    await untilListed('/r/', 3)
    const { code, text } = await quorate(apply('/r/', WAIT), '{"n": "x"}')
    expect(code).toBe(5)
    expect(text).toMatch(
      /Applied by 1 of 2 followers.\n {2}strict \(.*\) rejected revision \d+: n: .*\nTo undo this: /,
    )
    expect(text).toContain('ignoring 1 client without reports')
    const table = await ok('watchers /r/')
    for (const row of [/strict .* REJECTED; runs with/, /lax .* applied/, /sent; does not report/])
      expect(table).toMatch(row)
    expect((await quorate(apply('/r/', WAIT), '{"n": "x"}')).code).toBe(5)
    await ok(apply('/r/', WAIT), '{"n": 2}')
  })

  test('--wait fails without followers, and for one that is late', async () => {
    const hasty = apply('/l/', '--wait 300ms')
    expect(await quorate(hasty, '{"n": 1}')).toEqual({
      code: 5,
      text: expect.stringContaining('no program that reports'),
    })
    const held = deferred()
    const validate = async (value: unknown) => (
      (value as { n: string }).n === '1' || (await held.promise),
      { value }
    )
    await follow('/l/', { name: 'slow', schema: { '~standard': { validate } } })
    onTestFinished(() => held.resolve())
    await untilListed('/l/', 1)
    expect(await quorate(hasty, '{"n": 2}')).toEqual({
      code: 5,
      text: expect.stringMatching(/slow \(.*\) is late/),
    })
  })

  test('--wait names a follower that vanishes, unless it restarts', async () => {
    await ok(apply('/v/'), '{"n": 1}')
    const { config } = await follow('/v/', { name: 'web' })
    await untilListed('/v/', 1)
    let second = config
    beforeWrite(async () => {
      await config.close()
      second = (await follow('/v/', { name: 'web' })).config
    })
    expect(await ok(apply('/v/', WAIT), '{"n": 2}')).toContain('Applied by 1 follower.')
    beforeWrite(() => second.close())
    const { code, text } = await quorate(apply('/v/', '--wait 300ms'), '{"n": 3}')
    // On a busy machine, the time may be over before any list shows that it is gone.
    expect([code, text]).toEqual([5, expect.stringMatching(/web \(.*\) (has vanished|is late)/)])
  })

  test('--wait does not succeed while a member may have followers that it cannot list', async () => {
    await ok(apply('/s/'), '{"n": 1}')
    await follow('/s/')
    await untilListed('/s/', 1)
    const { service } = EtcdClient.prototype
    const spy = vi.spyOn(EtcdClient.prototype, 'service')
    onTestFinished(() => spy.mockRestore())
    let gap: object = { isSettling: true }
    spy.mockImplementation(function (this: EtcdClient, ...args) {
      const watchers = async (request: object) => ({
        ...(await (
          service.call(this, SettingsService) as never as { watchers(one: object): Promise<object> }
        ).watchers(request)),
        ...gap,
      })
      return { ...service.apply(this, args), watchers }
    })
    expect((await quorate(apply('/s/', '--wait 500ms'), '{"n": 2}')).code).toBe(5)
    gap = { olderMembers: ['old'] }
    expect(await quorate(apply('/s/', WAIT), '{"n": 3}')).toEqual({
      code: 1,
      text: expect.stringContaining('old runs a release that keeps no reports'),
    })
  })

  test('--wait fails if followers run with a later value instead', async () => {
    await ok(apply('/o/'), '{"n": 1}')
    const db = await open({ endpoints })
    const validate = async (value: unknown) => {
      if ((value as { n: string }).n !== '2') return { value }
      await db.put('/o/n', '3')
      throw new Error('no')
    }
    const { config } = await follow('/o/', { schema: { '~standard': { validate } } })
    await untilListed('/o/', 1)
    const { txn } = RemoteKeys.prototype
    const spy = vi.spyOn(RemoteKeys.prototype, 'txn').mockImplementation(async function (
      this: RemoteKeys,
      request,
    ) {
      const response = await txn.call(this, request)
      await expect.poll(() => config.value).toEqual({ n: '3' })
      await expect.poll(() => fetchReports('/o/n')).toMatchObject([{ status: 'applied' }])
      return response
    })
    onTestFinished(() => spy.mockRestore())
    expect(await quorate(apply('/o/', WAIT), '{"n": 2}')).toEqual({
      code: 5,
      text: expect.stringContaining('somebody has changed /o/n again'),
    })
  })

  test('--from-prefix names the schemas and roles that stay behind', async () => {
    await ok(apply('/from/'), '{"n": 1}')
    await ok('schema set /from/n -', '{"type": "integer"}')
    await ok('role add team')
    await ok('role grant-permission team read /from/ --prefix')
    const text = await ok('apply /to/ --from-prefix /from/ --yes')
    expect(text).toContain('the schema /from/n checks /from/, but not /to/')
    expect(text).toContain('the role team has rights in /from/, but none in /to/')
    await ok('schema set /*/n -', '{"type": "integer"}')
    await ok('schema delete /from/n')
    await ok('role grant-permission team read /to/ --prefix')
    expect(await ok('apply /to/ --from-prefix /from/ --yes')).not.toContain('Warning')
  })

  test('a reader reports, and its reason reaches only those who may read all its layers', async () => {
    await ok('role add both')
    await ok('role grant-permission both read /from/ /to0')
    await ok('role add half')
    await ok('role grant-permission half read /to/ --prefix')
    for (const user of ['root', 'both', 'half']) {
      await ok(`user add ${user}:pw`)
      await ok(`user grant-role ${user} ${user}`)
    }
    await ok('auth enable')
    await follow(['/from/', '/to/'], {
      user: { name: 'both', password: 'pw' },
      schema: z.object({ n: z.literal('1') }),
    })
    await untilListed('/to/', 1, ' --user half:pw')
    await ok('put /to/n 2 --user root:pw')
    await expect
      .poll(() => ok('watchers /to/ --user both:pw'))
      .toMatch(/rejected revision \d+: n: /)
    expect(await ok('watchers /to --user half:pw')).toContain('its log has the reason')
  })
})

async function fetchReports(key: string): Promise<unknown[]> {
  const { watches } = await new JsonClient(endpoints[0]!).call('ui/api/watchers', {
    key: base64(key),
  })
  return watches.map(({ report }: { report: unknown }) => report)
}

test('--wait follows its followers to another member when the leader is killed', async () => {
  const cluster = await startCluster(3)
  onTestFinished(() => cluster.stop())
  const leader = await cluster.leader()
  const others = cluster.members.filter((one) => one !== leader).flatMap((one) => one.endpoints)
  endpoints = others
  await ok(apply('/k/'), '{"n": 1}')
  await follow('/k/', { endpoints: [...leader.endpoints, ...others] })
  await untilListed('/k/', 1)
  await ok(apply('/k/', WAIT), '{"n": 1}')
  beforeWrite(() => leader.kill())
  expect(await ok(apply('/k/', WAIT), '{"n": 2}')).toContain('Applied by 1 follower.')
  expect(await ok(apply('/k/', WAIT), '{"n": 3}')).toContain('is unreachable')
})
