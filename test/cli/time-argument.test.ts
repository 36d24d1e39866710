import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { parseTime } from '../../src/cli/time-argument.ts'

const NOON = '2025-07-01T10:00:00Z'

const parsed = (text: string, now = NOON): string =>
  new Date(parseTime(text, Date.parse(now))).toISOString().replace('.000', '')

describe('a time argument in Berlin', () => {
  beforeEach(() => void vi.stubEnv('TZ', 'Europe/Berlin'))
  afterEach(() => void vi.unstubAllEnvs())

  it.each([
    ['2025-03-01T09:41:30Z', '2025-03-01T09:41:30Z'],
    ['2025-03-01t09:41:30,25z', '2025-03-01T09:41:30.250Z'],
    ['20250301T094130Z', '2025-03-01T09:41:30Z'],
    ['2025-03-01 09:41:30 UTC', '2025-03-01T09:41:30Z'],
    ['2025-03-01T09:41+05:30', '2025-03-01T04:11:00Z'],
    ['2025-03-01 09:41:30 -0800', '2025-03-01T17:41:30Z'],
    ['2025-03-01T09:41-08', '2025-03-01T17:41:00Z'],
    ['2025-03-01 9:41', '2025-03-01T08:41:00Z'],
    ['2025-06-01T09:41', '2025-06-01T07:41:00Z'],
    ['2025-06-01', '2025-05-31T22:00:00Z'],
    ['9:41', '2025-07-01T07:41:00Z'],
    ['09:41:30', '2025-07-01T07:41:30Z'],
    ['12:00', NOON],
    ['12:00:01', '2025-06-30T10:00:01Z'],
    ['10m', '2025-07-01T09:50:00Z'],
    [' 10m ago ', '2025-07-01T09:50:00Z'],
    ['1h30m', '2025-07-01T08:30:00Z'],
    ['1h 30m ago', '2025-07-01T08:30:00Z'],
    ['2d1h', '2025-06-29T09:00:00Z'],
    ['now', NOON],
  ])('reads "%s" as %s', (text, expected) => {
    expect(parsed(text)).toBe(expected)
  })

  it.each([
    ...['', '10', '941', '-10m', '+10m', 'ago', 'yesterday', '24:00', '9:60', '9:41:60', '9:4'],
    ...['2025-02-30', '2025-13-01', '2025-03-01T', '2025-03-01T25:00Z', '2025-03-01T09:41+25'],
  ])('refuses "%s"', (text) => {
    expect(() => parsed(text)).toThrow('It is not a time, such as 9:41, ')
  })

  it('asks for a zone if daylight saving skips or repeats the time', () => {
    expect(() => parsed('2025-03-30T02:30')).toThrow('clocks skip this time')
    expect(() => parsed('2025-10-26T02:30')).toThrow('clocks repeat this time')
    expect(parsed('2025-10-26T02:30+01:00')).toBe('2025-10-26T01:30:00Z')
  })

  it('finds the latest occurrence of a time of day when the clocks change', () => {
    expect(parsed('2:30', '2025-03-30T10:00Z')).toBe('2025-03-29T01:30:00Z')
    expect(parsed('2:30', '2025-03-30T23:00Z')).toBe('2025-03-29T01:30:00Z')
    expect(parsed('2:30', '2025-10-26T01:10Z')).toBe('2025-10-26T00:30:00Z')
    expect(parsed('2:30', '2025-10-26T01:40Z')).toBe('2025-10-26T01:30:00Z')
  })
})
