import { expect, test } from 'vitest'
import { CountedWarnings } from '../../src/base/counted-warnings.ts'
import type { LogFields } from '../../src/base/ports.ts'

const INTERVAL_MS = 1000

class Warnings {
  readonly lines: [string, LogFields | undefined][] = []
  nowMs = 0
  readonly #warnings: CountedWarnings

  constructor() {
    const ignore = (): void => undefined
    const warn = (message: string, fields?: LogFields): void =>
      void this.lines.push([message, fields])
    const logger = { debug: ignore, info: ignore, warn, error: ignore }
    this.#warnings = new CountedWarnings(logger, { nowMs: () => this.nowMs }, INTERVAL_MS)
  }

  warn(key: string, fields?: LogFields): void {
    this.#warnings.warn(key, `about ${key}`, fields)
  }

  /** Returns the lines that a tick at this time logs. */
  tickAt(nowMs: number): readonly [string, LogFields | undefined][] {
    this.nowMs = nowMs
    this.lines.length = 0
    this.#warnings.tick()
    return this.lines
  }
}

test('logs the first warning immediately, and later ones once per interval with a count', () => {
  const warnings = new Warnings()
  for (let i = 0; i < 25; i++) {
    warnings.nowMs = i * 100
    warnings.warn('a', { i })
  }
  expect(warnings.lines).toEqual([
    ['about a', { i: 0, count: 1 }],
    ['about a', { i: 10, count: 10 }],
    ['about a', { i: 20, count: 10 }],
  ])
})

test('a tick logs pending warnings once, with the latest fields', () => {
  const warnings = new Warnings()
  for (let i = 0; i < 5; i++) warnings.warn('a', { i })
  expect(warnings.tickAt(999)).toEqual([])
  expect(warnings.tickAt(1000)).toEqual([['about a', { i: 4, count: 4 }]])
  warnings.warn('a')
  expect(warnings.tickAt(1999)).toEqual([])
  expect(warnings.tickAt(2000)).toEqual([['about a', { count: 1 }]])
  expect(warnings.tickAt(9000)).toEqual([])
})

test('counts different keys separately', () => {
  const warnings = new Warnings()
  for (const key of ['a', 'b', 'a', 'a']) warnings.warn(key)
  expect(warnings.lines.map(([message]) => message)).toEqual(['about a', 'about b'])
  expect(warnings.tickAt(1000)).toEqual([['about a', { count: 2 }]])
})

test('drops warnings beyond the key limit until old keys are forgotten', () => {
  const warnings = new Warnings()
  for (let i = 0; i < 1000; i++) warnings.warn(`key ${i}`)
  expect(warnings.lines).toHaveLength(100)
  warnings.warn('key 0')
  expect(warnings.tickAt(1000)).toEqual([['about key 0', { count: 1 }]])
  for (let i = 0; i < 1000; i++) warnings.warn(`key ${i}`)
  expect(warnings.lines).toHaveLength(1 + 99)
})
