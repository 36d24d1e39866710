/** Tests how reads and deletions take turns. */

import { afterEach, beforeEach, expect, test, vi } from 'vitest'

import { OpenReads, type ReadKind } from '../../src/storage/open-reads.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

class Bench {
  readonly reads = new OpenReads<string>()
  readonly seen: string[] = []

  async read(name: string, kind: ReadKind = 'scan'): Promise<void> {
    await this.reads.begin(
      () => Promise.resolve(),
      () => this.reads.add(name, kind),
    )
    this.seen.push(name)
  }

  async delete(): Promise<void> {
    await this.reads.ended(60_000)
    this.seen.push(this.reads.isEmpty ? 'delete' : 'given up')
  }

  /** Advances the clock and returns the events so far. */
  async after(ms: number): Promise<string> {
    await vi.advanceTimersByTimeAsync(ms)
    return this.seen.join(' ')
  }
}

test('reads start at once unless a deletion is waiting', async () => {
  const bench = new Bench()
  for (const name of ['a', 'b', 'c']) void bench.read(name)
  expect(await bench.after(0)).toBe('a b c')
})

test('a waiting deletion gets a gap between two reads', async () => {
  const bench = new Bench()
  await bench.read('a')
  void bench.delete()
  void bench.read('b')
  expect(await bench.after(20)).toBe('a')
  bench.reads.delete('a')
  expect(await bench.after(0)).toBe('a delete')
  void bench.read('c')
  expect(await bench.after(49)).toBe('a delete')
  expect(await bench.after(1)).toBe('a delete b c')
})

test('a read waits at most half a second for open reads', async () => {
  const bench = new Bench()
  await bench.read('a')
  void bench.delete()
  void bench.read('b')
  expect(await bench.after(499)).toBe('a')
  expect(await bench.after(1)).toBe('a b')
})

test('only deletions wait for an export to end', async () => {
  const bench = new Bench()
  await bench.read('export', 'export')
  void bench.delete()
  void bench.read('b')
  expect(await bench.after(0)).toBe('export b')
  bench.reads.delete('export')
  bench.reads.delete('b')
  expect(await bench.after(0)).toBe('export b delete')
})

test('if a deletion gives up, delayed reads start when the last open read ends', async () => {
  const bench = new Bench()
  await bench.read('a')
  void bench.reads.ended(10)
  void bench.read('b')
  expect(await bench.after(10)).toBe('a')
  bench.reads.delete('a')
  expect(await bench.after(0)).toBe('a b')
})
