import { describe, expect, test } from 'vitest'

import { PendingRead } from '../../../src/server/reads/pending-read.ts'

/** Records the calls to an answer's listener, in order. */
function told(pending: PendingRead<string>): string[] {
  const log: string[] = []
  pending.listen({
    onValue: (value) => void log.push(value),
    onFailure: (error) => void log.push(String(error)),
  })
  return log
}

describe('a pending read', () => {
  test('reads and answers synchronously once its index is applied', () => {
    let state = 'before'
    const pending = new PendingRead(() => state)
    const log = told(pending)
    state = 'now'
    pending.onRead('ready', 0)
    expect(log).toEqual(['now'])
  })

  test('answers an asynchronous read when that finishes', async () => {
    const pending = new PendingRead(() => Promise.resolve('later'))
    const log = told(pending)
    pending.onRead('ready', 0)
    expect(log).toEqual([])
    await Promise.resolve()
    expect(log).toEqual(['later'])
  })

  test('fails if its read throws or rejects', async () => {
    const thrown = new PendingRead<string>(() => {
      throw new Error('compacted')
    })
    const rejected = new PendingRead<string>(() => Promise.reject(new Error('stopped')))
    const logs = [told(thrown), told(rejected)]
    thrown.onRead('ready', 0)
    rejected.onRead('ready', 0)
    await new Promise((resolve) => setImmediate(resolve))
    expect(logs).toEqual([['Error: compacted'], ['Error: stopped']])
  })

  test.each(['timeout', 'stopped'] as const)('does not read after %s', (outcome) => {
    const pending = new PendingRead<string>(() => expect.unreachable())
    const [error] = (pending.onRead(outcome, 0), told(pending))
    expect(error).toMatch(/etcdserver: /)
  })
})
