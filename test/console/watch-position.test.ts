import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { KeyEvent, WatchUpdate } from '../../src/console/page/key-value.ts'
import { REPLAY_MAX, WatchPosition } from '../../src/console/page/watch-position.ts'

const FIRST = 10

const start = (revision: number): WatchUpdate => ({
  revision,
  events: [],
  isStart: true,
  isPart: false,
})

/** Splits the events from a revision on into messages, which may end within a revision. */
function messages(all: readonly KeyEvent[], from: number, size: number): WatchUpdate[] {
  const events = all.filter(({ now }) => now.modRevision >= from)
  const revision = all.at(-1)!.now.modRevision
  const parts = Array.from({ length: Math.ceil(events.length / size) }, (_, i) => {
    const part = events.slice(i * size, (i + 1) * size)
    const isPart = events[(i + 1) * size]?.now.modRevision === part.at(-1)!.now.modRevision
    return { revision, events: part, isStart: false, isPart }
  })
  return [start(revision), ...parts]
}

test('watches that break anywhere deliver each event once, in order', () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 5 }), { minLength: 1 })
  const watches = fc.array(fc.tuple(fc.integer({ min: 1, max: 4 }), fc.nat(4)))
  fc.assert(
    fc.property(sizes, watches, (revisions, broken) => {
      const all = revisions.flatMap((count, i) =>
        Array.from({ length: count }, (_, n) => ({ now: { key: n, modRevision: FIRST + 2 * i } })),
      ) as unknown as KeyEvent[]
      const position = new WatchPosition()
      position.take(start(FIRST - 1))
      const seen = [...broken, [3, Infinity] as const].flatMap(([size, length]) =>
        messages(all, position.resume(), size)
          .slice(0, length)
          .flatMap((update) => position.take(update)),
      )
      expect(seen).toEqual(all)
    }),
  )
})

test('a server whose revision has gone back is noticed, and an idle one is not', () => {
  const position = new WatchPosition()
  position.take(start(FIRST))
  expect(position.skipIfLost(start(FIRST))).toBeUndefined()
  expect(position.skipIfLost(start(FIRST - 1))).toBe('compacted')
  expect(position.resume()).toBe(FIRST)
})

test('a progress report moves the position, and the start of a resumed watch does not', () => {
  const position = new WatchPosition()
  position.take(start(FIRST))
  position.take(start(50))
  expect(position.resume()).toBe(FIRST + 1)
  position.take({ ...start(50), isStart: false })
  expect(position.resume()).toBe(51)
})

test('a watch skips ahead only if it is still far behind after many events', () => {
  const position = new WatchPosition()
  const update = (count: number): WatchUpdate => {
    const events = Array.from(
      { length: count },
      () => ({ now: { modRevision: FIRST } }) as KeyEvent,
    )
    return { revision: FIRST, events, isStart: false, isPart: true }
  }
  expect(position.skipIfLost(update(2 * REPLAY_MAX), FIRST)).toBeUndefined()
  expect(position.skipIfLost(update(REPLAY_MAX), 90_000)).toBeUndefined()
  expect(position.skipIfLost(update(1), 90_000)).toBe('skipped')
  expect(position.resume()).toBe(89_000)
})
