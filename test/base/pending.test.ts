import { describe, expect, test } from 'vitest'
import { Pending, promiseOf, type PendingListener } from '../../src/base/pending.ts'

class Recorder implements PendingListener<string> {
  readonly received: string[] = []

  onValue(value: string): void {
    this.received.push(`value ${value}`)
  }

  onFailure(error: unknown): void {
    this.received.push(`failure ${String(error)}`)
  }
}

describe('a pending value', () => {
  test('calls its listener synchronously', () => {
    const recorder = new Recorder()
    const pending = new Pending<string>()
    pending.listen(recorder)
    expect(recorder.received).toEqual([])
    pending.succeed('a')
    expect(recorder.received).toEqual(['value a'])
  })

  test('calls a late listener immediately', () => {
    const recorder = new Recorder()
    const pending = new Pending<string>()
    pending.succeed('a')
    pending.listen(recorder)
    expect(recorder.received).toEqual(['value a'])
  })

  test('reports a failure whether it comes before or after the listener', () => {
    const recorder = new Recorder()
    for (const isEarly of [true, false]) {
      const pending = new Pending<string>()
      if (isEarly) pending.listen(recorder)
      pending.fail('broken')
      if (!isEarly) pending.listen(recorder)
    }
    expect(recorder.received).toEqual(['failure broken', 'failure broken'])
  })

  test('accepts only one listener', () => {
    const pending = new Pending<string>()
    pending.listen(new Recorder())
    expect(() => pending.listen(new Recorder())).toThrow('one listener')
  })

  test('can be awaited as a promise', async () => {
    const good = new Pending<string>()
    const bad = new Pending<string>()
    queueMicrotask(() => {
      good.succeed('a')
      bad.fail(new Error('broken'))
    })
    await expect(promiseOf(bad)).rejects.toThrow('broken')
    expect(await promiseOf(good)).toBe('a')
    expect(await promiseOf(Promise.resolve('b'))).toBe('b')
  })
})
