import { expect, test } from 'vitest'
import { CpuThrottling } from '../../../src/server/monitoring/cpu-throttling.ts'
import { HostWatch } from '../../../src/server/monitoring/host-watch.ts'
import { recordingLogger } from '../support/doubles.ts'

const LAYOUTS = {
  'its own group of version 1': ['4:cpu,cpuacct:/pod/a\n0::/', '/sys/fs/cgroup/cpu/pod/a'],
  'a parent group of version 2': ['0::/pod/a', '/sys/fs/cgroup/pod'],
  "a container's root": ['0::/', '/sys/fs/cgroup/'],
} as const

/** A member whose every second has ten periods, and one slow sync. */
function watched([membership, folder]: readonly [string, string]) {
  const counts = { seconds: 0, throttled: 1000 }
  const read = (path: string): string => {
    if (path === '/proc/self/cgroup') return membership
    const stat = `nr_periods ${5000 + 10 * counts.seconds}\nnr_throttled ${counts.throttled}\n`
    return path === `${folder}/cpu.stat` ? stat : ''
  }
  const watch = new HostWatch({
    cpu: new CpuThrottling(read),
    syncs: () => ({ count: counts.seconds, slow: counts.seconds }),
    diskSpace: async () => undefined,
    lostFiles: async () => [],
    tls: () => new Map(),
    clock: { nowMs: () => 1000 * counts.seconds },
    logger: recordingLogger(),
  })
  watch.tick()
  const run = (seconds: number, throttledPeriods: number): void => {
    for (let second = 0; second < seconds; second++) {
      counts.seconds++
      counts.throttled += throttledPeriods
      watch.tick()
    }
  }
  return { watch, run }
}

test.each(Object.entries(LAYOUTS))('a limit on %s counts only while it throttles', (_, layout) => {
  const { watch, run } = watched(layout)
  run(4, 5)
  expect(watch.isShortOfCpu, 'after too few periods').toBe(false)
  run(1, 5)
  expect([watch.isShortOfCpu, watch.report.throttledPercent]).toEqual([true, 50])
  run(30, 0)
  expect([watch.isShortOfCpu, watch.report.throttledPercent]).toEqual([false, 0])
  run(30, 2)
  expect([watch.isShortOfCpu, watch.report.throttledPercent]).toEqual([false, 20])
})

test('only the syncs of seconds without throttling count against the disk', () => {
  const { watch, run } = watched(LAYOUTS["a container's root"])
  run(3, 0)
  run(10, 1)
  run(2, 0)
  expect(watch.syncs).toEqual({ count: 5, slow: 5 })
})
