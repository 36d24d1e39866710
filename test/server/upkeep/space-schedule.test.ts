/** The compaction by space: its rule, and a whole member under each kind of limit. */

import { describe, expect, test, type TestContext } from 'vitest'
import { prefixRange, type KeyRange } from '../../../src/base/key-range.ts'
import { keyFromText } from '../../../src/base/key.ts'
import type { MemberOptions } from '../../../src/config/server-options.ts'
import { encodePutRequest, decodePutRequest } from '../../../src/codec/generated/etcdserverpb.ts'
import { SpaceSchedule } from '../../../src/server/upkeep/space-schedule.ts'
import { until } from '../../support/until.ts'
import { ManualClock } from '../support/doubles.ts'
import { TestServer } from '../support/test-server.ts'

const SPARED_MS = 300_000
const FOLDER = prefixRange(keyFromText('/a/'))

describe('the rule', () => {
  /** A limit of 1,000 bytes. The store had revision 801 at the start, and now has 1,001. */
  function scheduleFor(live: number, history: number, range: KeyRange = { type: 'all' }) {
    const store = { compactedRevision: -1, finishedCompactRevision: -1 }
    const limit = { range, limitBytes: 1000, usedBytes: live + history, liveBytes: () => live }
    const schedule = new SpaceSchedule(SPARED_MS, {
      store,
      clock: new ManualClock(),
      limits: () => [limit],
      measure: async () => ({ recordBytes: 0, heapBytes: 0 }),
    })
    schedule.sample(801, 0)
    return { schedule, store }
  }

  test.for([
    [0, 330, undefined],
    [0, 340, 52],
    [400, 330, undefined],
    [600, 140, undefined],
    [600, 160, 95],
    [900, 9, undefined],
    [900, 11, 124],
    [0, 900, 251],
  ] as const)(
    'with %i live bytes and %i of history, compacts to %s',
    async ([live, history, expected]) => {
      expect(await scheduleFor(live, history).schedule.due(1001, SPARED_MS)).toBe(expected)
    },
  )

  test("lets history take more than a third of a folder's quota, until that is nearly full", async () => {
    expect(await scheduleFor(0, 890, FOLDER).schedule.due(1001, SPARED_MS)).toBeUndefined()
    expect(await scheduleFor(0, 910, FOLDER).schedule.due(1001, SPARED_MS)).toBe(44)
    expect(await scheduleFor(900, 90, FOLDER).schedule.due(1001, SPARED_MS)).toBeUndefined()
  })

  test('spares the last five minutes, however full the store is', async () => {
    const { schedule, store } = scheduleFor(0, 1000)
    store.compactedRevision = store.finishedCompactRevision = 790
    schedule.sample(1001, SPARED_MS - 1)
    expect(await schedule.due(1001, SPARED_MS - 1)).toBeUndefined()
    expect(await schedule.due(1001, 2 * SPARED_MS - 2)).toBe(801)
    expect(await schedule.due(1001, 2 * SPARED_MS)).toBe(843)
  })

  test('takes no step until the previous one has freed its space', async () => {
    const { schedule, store } = scheduleFor(0, 1000)
    store.compactedRevision = 100
    expect(await schedule.due(1001, SPARED_MS)).toBeUndefined()
    store.finishedCompactRevision = 100
    expect(await schedule.due(1001, SPARED_MS)).toBe(326)
  })
})

describe.concurrent('a member', () => {
  /** Its clock moves by a minute whenever it is read, so the spared time passes quickly. */
  async function start(fields: Partial<MemberOptions>, cleanUp: TestContext['onTestFinished']) {
    let nowMs = 0
    const member = await TestServer.start({
      autoCompaction: { mode: 'space', retentionMs: SPARED_MS },
      ageClock: { nowMs: () => (nowMs += 60_000) },
      heartbeatIntervalMs: 2,
      snapshotCount: 10_000,
      ...fields,
    })
    cleanUp(() => member.server.stop())
    const put = (key: string, value: string): Promise<unknown> => {
      const request = { key: keyFromText(key), value: Buffer.from(value) }
      return member.call('KV.Put', decodePutRequest(encodePutRequest(request)))
    }
    const compact = (revision: number) => member.call('KV.Compact', { revision, physical: false })
    return { ...member.server.view, store: member.server.view.applier.store, put, compact }
  }

  test('keeps a third of the quota as history, beside large live values', async (context) => {
    const { put, state, store } = await start({ quotaBackendBytes: 3e6 }, context.onTestFinished)
    for (let i = 0; i < 10; i++) await put(`large${i}`, 'x'.repeat(100_000))
    for (let i = 0; i < 900; i++) await put('small', 'x'.repeat(1000))
    expect(store.compactedRevision).toBe(-1)
    for (let i = 0; i < 600; i++) await put('small', 'x'.repeat(1000))
    await until('the history fits', () => state.bytesInUse <= 2_003_000)
    expect(state.bytesInUse).toBeGreaterThan(1_800_000)
  })

  test('reports the age of its oldest revision', async (context) => {
    let wallMs = 1e12
    const { put, compact, metrics } = await start({ wallMs: () => wallMs }, context.onTestFinished)
    const age = async () =>
      /^quorate_history_age_seconds (\d+)/m.exec(await metrics.diagnosticPage())?.[1]
    for (const value of ['old', 'new']) {
      await put('key', value)
      wallMs += 3_600_000
    }
    expect(await age()).toBe('7200')
    await compact(3)
    expect(await age()).toBe('3600')
  })

  test("frees a folder's quota before its history fills it", async (context) => {
    const { put, quotas, store } = await start({}, context.onTestFinished)
    await put('quorate/quotas//a/', '{"bytes":100000}')
    for (let i = 0; i < 300; i++) {
      await put('/a/key', 'x'.repeat(1000))
      await until('room in the folder', () => quotas.uses()[0]!.usedBytes < 95_000)
    }
    expect(store.currentRevision - store.compactedRevision).toBeGreaterThan(50)
  })
})
