import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { SLOW_DISK, SMALL_VALUES } from '../../../bench/etcd-tool/loads.ts'
import { Measurement } from '../../../bench/etcd-tool/measurement.ts'
import type { Contender } from '../../../bench/etcd-tool/runs.ts'
import { warmUp } from '../../../bench/etcd-tool/warm-up.ts'

const SETTINGS = { seconds: 1.3, warmUpSeconds: 0, rowPattern: /put 256 B, 4 clients/ }

beforeEach(() => void vi.spyOn(console, 'error').mockReturnValue())
afterEach(() => void vi.restoreAllMocks())

function contender(label: string, rate: () => number): Contender {
  return {
    target: { label, kind: 'etcd', command: [], entry: '' },
    server: { endpoints: [], usage: () => ({ cpuSeconds: 0, rssBytes: 0 }) },
    run: async () => ({ perSecond: rate(), meanSeconds: 0, p99Seconds: 0 }),
  }
}

async function ratesOf(contenders: Contender[], loads = SMALL_VALUES) {
  const measurement = new Measurement(contenders, SETTINGS)
  await measurement.rates(loads)
  return measurement.samples.map(({ figure }) => figure && Math.round(figure.value))
}

test('equal servers get equal rates on a machine that keeps slowing down', async () => {
  let runs = 0
  const rate = (): number => 85_000 / ++runs
  expect(await ratesOf([contender('a', rate), contender('b', rate)])).toEqual([10_000, 10_000])
})

test('servers warm up in turns, so that none idles through the warm-up of another', async () => {
  const order: string[] = []
  await ratesOf(['a', 'b'].map((label) => contender(label, () => order.push(label))))
  expect(order.slice(0, 4)).toEqual(['a', 'b', 'a', 'b'])
})

test("the turns of other servers do not count toward a server's warm-up time", async () => {
  let now = 0
  vi.spyOn(performance, 'now').mockImplementation(() => now)
  const order: string[] = []
  const taking = (label: string, ms: number): Contender =>
    contender(label, () => {
      now += ms
      return order.push(label)
    })
  await warmUp([taking('a', 500), taking('b', 1000)], SMALL_VALUES[0]!, 3, () => undefined)
  expect(order.join('')).toBe('abababaaa')
})

test('a server that fails in its warm-up gets no figure, and the other goes on', async () => {
  const failing = contender('a', () => {
    throw new Error('calls failed')
  })
  expect(await ratesOf([failing, contender('b', () => 700)])).toEqual([undefined, 700])
  expect(console.error).toHaveBeenCalledWith('a: calls failed')
})

test('a server that fails in a later turn gets no figure, and the other goes on', async () => {
  let runs = 0
  const failing = contender('a', () => {
    if (++runs === 4) throw new Error('calls failed')
    return 500
  })
  expect(await ratesOf([failing, contender('b', () => 700)])).toEqual([undefined, 700])
})

test('a rate that a slow disk cannot reach fails its row', async () => {
  const contenders = [contender('a', () => 1100), contender('b', () => 900)]
  expect(await ratesOf(contenders, SLOW_DISK)).toEqual([undefined, 900])
})
