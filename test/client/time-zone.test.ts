import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { systemZone, type TimeZone } from '../../src/client/time-zone.ts'

const ZONES = '/usr/share/zoneinfo'
const HOUR_MS = 3_600_000
const JULY = Date.parse('2025-07-01T00:00Z')

const folder = mkdtempSync(join(tmpdir(), 'zones-'))
afterAll(() => rmSync(folder, { recursive: true }))

/**
 * Compares with Node's own rules for a name, at random hours and around each change in one year.
 */
function expectSameAs(zone: TimeZone | undefined, name: string, fromYear: number): void {
  vi.stubEnv('TZ', name)
  const check = (hour: number): void => {
    for (const timeMs of [hour * HOUR_MS - 1, hour * HOUR_MS]) {
      const expected = 0 - new Date(timeMs).getTimezoneOffset() * 60_000
      if (zone?.(timeMs) !== expected) expect.fail(`differs at ${new Date(timeMs).toJSON()}`)
    }
  }
  const hourOf = (year: number): number => Date.UTC(year, 0) / HOUR_MS
  fc.assert(fc.property(fc.integer({ min: hourOf(fromYear), max: hourOf(2060) }), check))
  for (let hour = hourOf(2024); hour < hourOf(2025); hour++) check(hour)
}

describe('a rule in TZ', () => {
  it.each([
    ['CET-1CEST,M3.5.0,M10.5.0/3', 'Europe/Berlin'],
    ['EST5EDT,M3.2.0,M11.1.0', 'America/New_York'],
    ['<+1030>-10:30<+11>-11,M10.1.0,M4.1.0', 'Australia/Lord_Howe'],
    ['IST-1GMT0,M10.5.0,M3.5.0/1', 'Europe/Dublin'],
    ['IST-5:30', 'Asia/Kolkata'],
    ['GMT+3', 'Etc/GMT+3'],
    ['', 'UTC'],
  ])('"%s" has the offsets of %s', (rule, name) => {
    expectSameAs(systemZone(rule), name, 2010)
  })

  it.each([
    ['J60', '2024-03-01T00:00Z'],
    ['59', '2024-02-29T00:00Z'],
  ])('starts summer on day %s at %s', (day, start) => {
    const zone = systemZone(`AAA0BBB,${day}/0,300`)
    expect([zone?.(Date.parse(start) - 1), zone?.(Date.parse(start))]).toEqual([0, HOUR_MS])
  })

  it.each(['Mars/Olympus', 'CET-1CEST', 'CET-1CEST,M13.1.0,M1.1.0', folder])(
    'gives no zone if it is "%s"',
    (tz) => expect(systemZone(tz)).toBeUndefined(),
  )
})

it('finds a zone by name on a system without zone files', () => {
  vi.stubEnv('TZDIR', folder)
  expect(systemZone(':Asia/Kolkata')?.(JULY)).toBe(5.5 * HOUR_MS)
  expect(systemZone('America/New_York')?.(JULY)).toBe(-4 * HOUR_MS)
  expect(systemZone('CET')?.(JULY)).toBe(2 * HOUR_MS)
})

it.each(['JST', 'PST', 'europe/berlin', 'Europe/BERLIN', 'asia/kolkata'])(
  'takes TZ=%s for UTC, as date does',
  (tz) => expect(systemZone(tz)?.(JULY)).toBe(0),
)

describe.skipIf(!existsSync(ZONES))('a zone file (needs tzdata)', () => {
  const copyOf = (name: string, length?: number): string => {
    writeFileSync(join(folder, 'localtime'), readFileSync(join(ZONES, name)).subarray(0, length))
    return join(folder, 'localtime')
  }

  it.each(['Asia/Tokyo', 'Europe/Berlin', 'America/Sao_Paulo', 'Australia/Sydney', 'Etc/UTC'])(
    "gives the offsets of %s as the system's file, whatever its name",
    (name) => expectSameAs(systemZone(undefined, copyOf(name)), name, 1980),
  )

  it.each([':', ''])('may be named by TZ=%sPATH', (colon) => {
    expect(systemZone(colon + copyOf('Asia/Tokyo'))?.(JULY)).toBe(9 * HOUR_MS)
  })

  it.each([0, 30, 100, -10])('gives no zone if it is cut at byte %i', (length) => {
    expect(systemZone(undefined, copyOf('Europe/Berlin', length))).toBeUndefined()
  })
})
