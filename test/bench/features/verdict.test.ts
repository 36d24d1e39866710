import { expect, test } from 'vitest'
import { mismatchOf, type Reach } from '../../../bench/features/job.ts'
import { faultsOf } from '../../../bench/features/verdict.ts'

type Pair = readonly [clientMs: number, serverMs: number]

const sample = ([client, server]: Pair) => ({
  wallMs: 1,
  client: { cpuMs: client, peakBytes: 1 },
  server: { cpuMs: server, peakBytes: 1 },
})

function faults(reach: Reach, usual: Pair, large: Pair, crowded?: Pair): string[] {
  return faultsOf({
    reach,
    usual: sample(usual),
    large: sample(large),
    crowded: crowded && sample(crowded),
  })
}

test('admits 15 times the CPU time for 10 times the work, and twice with other data', () => {
  expect(faults('part', [100, 10], [1500, 150], [200, 20])).toEqual([])
  expect(faults('store', [100, 10], [1500, 150])).toEqual([])
  expect(faults('none', [100, 10], [200, 20])).toEqual([])
})

test('admits a difference that is too small to measure', () => {
  expect(faults('none', [0.1, 0], [0.4, 0.3])).toEqual([])
})

test("refuses a server that grows too fast, although the client's time hides that in the sum", () => {
  expect(faults('part', [100, 1], [110, 16], [100, 1])).toEqual([
    'the server takes 16.0 times as long for 10 times the work',
  ])
})

test('refuses a job that more than doubles with data that it does not touch', () => {
  const fault = 'the client takes 2.1 times as long with data that the job does not touch'
  expect(faults('part', [100, 10], [1000, 100], [210, 10])).toEqual([fault])
  expect(faults('none', [100, 10], [210, 10])).toEqual([fault])
})

test('judges only the client of a job that calls no server', () => {
  const offline = (large: Pair): string[] =>
    faultsOf({ reach: 'none', isOffline: true, usual: sample([391, 2]), large: sample(large) })
  expect(offline([538, 5.1])).toEqual([])
  expect(offline([900, 2])).toEqual([
    'the client takes 2.3 times as long with data that the job does not touch',
  ])
  expect(faults('none', [391, 2], [538, 5.1])).toEqual([
    'the server takes 2.5 times as long with data that the job does not touch',
  ])
})

test('accepts a result only with the expected count or text', () => {
  expect([mismatchOf(2, 2), mismatchOf('OK\n', 'OK'), mismatchOf('/a /a', ['/a', 2])]).toEqual([
    undefined,
    undefined,
    undefined,
  ])
  expect([mismatchOf(1, 2), mismatchOf('', 'OK'), mismatchOf('/a /a', ['/a', 1])]).toEqual([
    'got 1 instead of 2',
    'no "OK" in ""',
    '"/a" occurs 2 times instead of 1 in "/a /a"',
  ])
})
