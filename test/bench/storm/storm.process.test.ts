import { describe, expect, it, vi } from 'vitest'
import { parseOptions } from '../../../bench/options.ts'
import { cgroupParent } from '../../../bench/storm/cgroup.ts'
import { Cleanup } from '../../../bench/storm/cleanup.ts'
import { hasHeld, percentileMs, recoveryMs, stormTable } from '../../../bench/storm/figures.ts'
import type { Call, Figures } from '../../../bench/storm/figures.ts'
import { planOf, STORMS } from '../../../bench/storm/storms.ts'

/** One call every 100 ms. */
function calls(latencies: readonly number[]): Call[] {
  return latencies.map((ms, index) => ({ plannedAt: 30 + index * 100, ms }))
}

const fast = (length: number): number[] => Array.from({ length }, () => 5)

describe('the time until all is normal', () => {
  const healthy = calls(fast(30))

  it('the time is zero if the first second is fast', () => {
    expect(recoveryMs(calls(fast(10)), healthy, 0)).toBe(0)
  })

  it('ends after the last slow write that is not followed by a fast second', () => {
    expect(recoveryMs(calls([900, ...fast(9), 100, ...fast(10)]), healthy, 0)).toBe(1100)
  })

  it('includes the time in which a member is unhealthy', () => {
    const probes = healthy.map((call, index) => (index < 4 ? { ...call, error: '503' } : call))
    expect(recoveryMs(healthy, probes, 0)).toBe(400)
  })

  it('the time is unknown while a write of that second is pending', () => {
    const writes = calls(fast(12)).filter((_, index) => index !== 5)
    expect(recoveryMs(writes, healthy, 0)).toBeUndefined()
  })
})

it('takes a percentile by the nearest rank', () => {
  const hundred = calls(Array.from({ length: 100 }, (_, index) => 100 - index))
  expect([percentileMs(hundred, 50), percentileMs(hundred, 99)]).toEqual([50, 99])
})

describe('the choice of storms', () => {
  const named = (name: string) => STORMS.find((storm) => storm.name === name)!
  const obstacles = { 'slow-disk': 'not root' }

  it('skips a storm whose only fault cannot be set up', () => {
    expect(planOf(named('slow-disk'), obstacles)).toEqual({
      storm: undefined,
      omissions: ['skipped: not root'],
    })
  })

  it('runs the rest of a combined storm, and names the missing fault', () => {
    const { storm, omissions } = planOf(named('together'), obstacles)
    expect(storm?.faults).toEqual(['hung-backup', 'frozen-leader'])
    expect(omissions).toEqual(['ran without slow-disk: not root'])
  })

  it('runs a storm that needs no fault', () => {
    expect(planOf(named('leases'), obstacles)).toEqual({ storm: named('leases'), omissions: [] })
  })

  it('accepts known names and rejects others', () => {
    expect(parseOptions(['--storm', 'calm,leases']).storms).toEqual(['calm', 'leases'])
    expect(() => parseOptions(['--storm', 'calm,hail'])).toThrow('not "hail"')
  })
})

const SURVIVED: Figures = {
  ...{ leasesLost: 0, elections: 2, missedEvents: 0, startedAt: 0, probes: [], logs: [] },
  lostWatches: [],
  writes: [...calls([7]), { plannedAt: 130, ms: 5000, error: 'deadline exceeded' }],
  ...{ peakBytes: [2 ** 29], isKilled: false, hasExited: false, clientCpuSeconds: 1 },
  recoveryMs: undefined,
  work: [{ load: 'large-lists', done: 4, missedEvents: 0, errors: { closed: 90, refused: 10 } }],
}

it.each<Partial<Figures>>([
  { isKilled: true },
  { hasExited: true },
  { leasesLost: 1 },
  { lostWatches: ['EOF'] },
  { missedEvents: 1 },
  { work: [{ load: 'fleet', done: 4, missedEvents: 1, errors: {} }] },
])('a cluster holds despite failed calls, but not with %j', (loss) => {
  expect([hasHeld(SURVIVED), hasHeld({ ...SURVIVED, ...loss })]).toEqual([true, false])
})

it('shows a killed member, failed calls, lost watches, missed events and a skipped storm', () => {
  const lostWatches = ['EOF', 'reset']
  const result = { ...SURVIVED, lostWatches, leasesLost: 1, missedEvents: 3, isKilled: true }
  const lines = stormTable([
    { storm: 'large-lists', target: 'etcd', result, notes: [] },
    { storm: 'slow-disk', target: 'etcd', result: 'skipped', notes: ['skipped: not root'] },
  ]).split('\n')
  expect(lines.slice(2).map((line) => line.replaceAll(/ +/g, ' '))).toEqual([
    '| large-lists | etcd | 4 large lists (100 failed) | 1 | 2 | 7 | 5,000 | 1 | killed | > 20 s |',
    '| slow-disk | etcd | skipped | | | | | | | |',
    '',
    '- large-lists, etcd: the bystander lost 2 of its watches, the first to: EOF',
    '- large-lists, etcd: the bystander missed 3 of its events',
    '- slow-disk, etcd: skipped: not root',
  ])
})

it.each([
  ['4:memory:/jobs/a\n0::/\n', { version: 1, folder: '/sys/fs/cgroup/memory/jobs/a' }],
  ['0::/user.slice/a.scope\n', { version: 2, folder: '/sys/fs/cgroup/user.slice' }],
  ['0::/\n', { version: 2, folder: '/sys/fs/cgroup/' }],
])('finds the parent of new memory cgroups for %j', (membership, parent) => {
  expect(cgroupParent(membership, 'memory')).toEqual(parent)
})

it('cleans up once, in reverse order, and goes on after a step that fails', () => {
  const report = vi.spyOn(console, 'error').mockImplementation(() => undefined)
  const { exitCode } = process
  const done: string[] = []
  const cleanup = new Cleanup()
  cleanup.add(() => done.push('unmount'))
  cleanup.add(() => {
    throw new Error('busy')
  })
  cleanup.add(() => done.push('thaw'))
  cleanup.run()
  cleanup.run()
  expect(done).toEqual(['thaw', 'unmount'])
  expect(report.mock.calls).toEqual([['could not clean up: Error: busy']])
  process.exitCode = exitCode
  report.mockRestore()
})
