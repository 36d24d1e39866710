import { describe, expect, test } from 'vitest'
import { SlicedReads, type Yield } from '../../../src/server/reads/sliced-reads.ts'
import { ManualClock, isSettled, turns } from '../support/doubles.ts'
import { SERVER } from '../../../src/server/caller.ts'

/** A read that takes as many slices as it is given turns. */
async function endless(yieldTurn: Yield): Promise<never> {
  for (;;) await yieldTurn()
}

test('a read continues while its caller waits', async () => {
  const reads = new SlicedReads(new ManualClock())
  const result = reads.run(SERVER, async (yieldTurn) => {
    for (let i = 0; i < 3; i++) await yieldTurn()
    return 'done'
  })
  expect(await result).toBe('done')
})

test('a read ends at its next slice after its caller cancels', async () => {
  const reader = { ...SERVER, cancelled: false }
  const read = new SlicedReads(new ManualClock()).run(reader, endless)
  expect(await isSettled(read)).toBe(false)
  reader.cancelled = true
  await expect(read).rejects.toThrow('context canceled')
})

test('stop ends running reads, waits for the last one, and rejects new ones', async () => {
  const reads = new SlicedReads(new ManualClock())
  let hasEnded = false
  const slow = reads.run(SERVER, async (yieldTurn) => {
    try {
      await endless(yieldTurn)
    } finally {
      await new Promise((resolve) => setImmediate(resolve))
      hasEnded = true
    }
  })
  const refused = expect(slow).rejects.toThrow('etcdserver: server stopped')
  await reads.stop()
  expect(hasEnded).toBe(true)
  await refused
  const late = reads.run(SERVER, () => Promise.resolve('late'))
  await expect(late).rejects.toThrow('etcdserver: server stopped')
})

test('stop resolves at once if no read is running', async () => {
  await new SlicedReads(new ManualClock()).stop()
})

describe('a pause', () => {
  test('waits for running reads, and blocks new ones', async () => {
    const reads = new SlicedReads(new ManualClock())
    let finish: () => void = () => undefined
    const first = reads.run(SERVER, () => new Promise<void>((resolve) => (finish = resolve)))
    const paused = reads.pause()
    const second = reads.run(SERVER, () => Promise.resolve('read'))
    const admitted = reads.admission()
    expect(await isSettled(paused)).toBe(false)
    finish()
    await Promise.all([first, paused])
    expect(await isSettled(second)).toBe(false)
    expect(await isSettled(admitted)).toBe(false)
    reads.resume()
    expect(await second).toBe('read')
    await admitted
    expect(reads.isOpen).toBe(true)
  })

  test('fails a read that is waiting for its client, without waiting for it', async () => {
    const reads = new SlicedReads(new ManualClock())
    let arrive: () => void = () => undefined
    const outside = new Promise<void>((resolve) => (arrive = resolve))
    const read = reads.run(SERVER, async (_giveWay, waitOutside) => waitOutside(outside))
    await reads.pause()
    arrive()
    expect(await isSettled(read)).toBe(false)
    reads.resume()
    await expect(read).rejects.toThrow('etcdserver: leader changed')
    await reads.pause()
  })

  test('does not fail a read that resumed before the pause', async () => {
    const reads = new SlicedReads(new ManualClock())
    let finish: () => void = () => undefined
    const read = reads.run(SERVER, async (_giveWay, waitOutside) => {
      await waitOutside(Promise.resolve())
      await new Promise<void>((resolve) => (finish = resolve))
      return 'read'
    })
    await turns()
    const paused = reads.pause()
    expect(await isSettled(paused)).toBe(false)
    finish()
    expect(await read).toBe('read')
    await paused
  })
})
