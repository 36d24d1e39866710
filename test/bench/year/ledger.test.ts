import { expect, it } from 'vitest'
import { Ledger } from '../../../bench/year/ledger.ts'

const acknowledge = (): Promise<void> => Promise.resolve()
const timeOut = (): Promise<void> => Promise.reject(new Error('timeout'))

async function ledgerAfter(
  ...writes: [string | undefined, () => Promise<void>][]
): Promise<Ledger> {
  const ledger = new Ledger()
  for (const [value, send] of writes) await ledger.write('key', value, send)
  return ledger
}

it.each([
  ['the acknowledged value', '2', 'ok'],
  ['a later write whose outcome is unknown', '3', 'ok'],
  ['an older value', '1', 'FAILED'],
  ['no value', undefined, 'FAILED'],
])('the ledger judges a read of %s', async (_, value, outcome) => {
  const ledger = await ledgerAfter(['1', acknowledge], ['2', acknowledge], ['3', timeOut])
  ledger.read('key', value)
  expect(ledger.judge('writes').outcome).toBe(outcome)
})

it('the ledger reports a deleted key that returns', async () => {
  const ledger = await ledgerAfter(['1', acknowledge], [undefined, acknowledge])
  ledger.read('key', '1')
  expect(ledger.judge('writes').evidence).toBe('key is 1 instead of absent')
})

it('the ledger does not pass a write that nobody has read back', async () => {
  const ledger = await ledgerAfter(['1', acknowledge])
  expect(ledger.judge('writes').outcome).toBe('NOT RUN')
})

it('the ledger does not pass without an acknowledged write', async () => {
  const ledger = await ledgerAfter(['1', timeOut])
  ledger.read('key', undefined)
  expect(ledger.judge('writes').outcome).toBe('NOT RUN')
})

it('the longest pause includes the time before the first write and after the last', () => {
  const ledger = new Ledger()
  ledger.latencies.push(...[100, 110, 150].map((atMs) => ({ atMs, value: 1 })))
  expect(ledger.longestPauseMs(95, 160)).toBe(40)
  expect(ledger.longestPauseMs(0, 160)).toBe(100)
  expect(ledger.longestPauseMs(95, 400)).toBe(250)
})
