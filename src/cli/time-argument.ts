/** Parses the TIME of `--at` and `--since`: a date and time, a time of day, or a duration ago. */

import { InvalidArgumentError } from 'commander'
import { parseDurationMs } from '../config/durations.ts'
import { daysAsHours } from './value-parsers.ts'

/** Describes the accepted forms, for a flag's help. */
export const TIME_FORMS = '9:41, 10m (ago) or 2025-03-01T09:41:00Z'

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS

const DATED = /^(\d{4})-?(\d\d)-?(\d\d)(?:[t ](.+?) ?(z|utc|[+-]\d\d(?::?\d\d)?)?)?$/
const CLOCK = /^(\d\d?):(\d\d)(?::(\d\d(?:[.,]\d+)?))?$/
const BASIC_CLOCK = /^(\d\d)(\d\d)(\d\d(?:[.,]\d+)?)?$/

/**
 * Returns Unix milliseconds. A time without a zone is local, and a time of day means its latest
 * occurrence. commander passes a flag's earlier value as the second argument, so give it
 * `parseTimeFlag` instead.
 */
export function parseTime(text: string, nowMs = Date.now()): number {
  const plain = text.trim().toLowerCase()
  const timeMs = dated(plain) ?? timeOfDay(plain, nowMs) ?? ago(plain, nowMs)
  if (timeMs !== undefined) return timeMs
  throw new InvalidArgumentError(`It is not a time, such as ${TIME_FORMS}.`)
}

export function parseTimeFlag(text: string): number {
  return parseTime(text)
}

function dated(text: string): number | undefined {
  const [, year, month, day, clock, zone] = DATED.exec(text) ?? []
  const date = `${year}-${month}-${day}`
  const midnight = Date.parse(date)
  // Date.parse turns February 30 into a day in March.
  if (year === undefined || !new Date(midnight).toJSON()?.startsWith(date)) return undefined
  // Where the clocks skip midnight, this is the first moment of the day.
  if (clock === undefined) return Date.parse(`${date}T00:00`)
  const sinceMidnight = clockMs(CLOCK.exec(clock) ?? BASIC_CLOCK.exec(clock))
  if (sinceMidnight === undefined) return undefined
  if (zone === undefined) return onlyLocalTime(midnight + sinceMidnight)
  const offset = zoneMs(zone)
  return offset === undefined ? undefined : midnight + sinceMidnight - offset
}

function timeOfDay(text: string, nowMs: number): number | undefined {
  const sinceMidnight = clockMs(CLOCK.exec(text))
  if (sinceMidnight === undefined) return undefined
  const today = Math.floor((nowMs + offsetAt(nowMs)) / DAY_MS)
  const times = [0, 1, 2].flatMap((back) => localTimes((today - back) * DAY_MS + sinceMidnight))
  return Math.max(...times.filter((timeMs) => timeMs <= nowMs))
}

function ago(text: string, nowMs: number): number | undefined {
  if (text === 'now') return nowMs
  const duration = daysAsHours(text.replace(/ ago$/, '').replace(/(?<=[a-z]) +(?=\d)/g, ''))
  const durationMs = /^[+-]/.test(duration) ? undefined : parseDurationMs(duration)
  return durationMs === undefined ? undefined : Math.max(0, Math.round(nowMs - durationMs))
}

function clockMs(match: RegExpExecArray | null): number | undefined {
  if (match === null) return undefined
  const [, hours, minutes, seconds = '0'] = match
  const [h, m, s] = [Number(hours), Number(minutes), Number(seconds.replace(',', '.'))]
  if (h > 23 || m > 59 || s >= 60) return undefined
  return (h * 60 + m) * MINUTE_MS + Math.floor(Math.round(s * 1e6) / 1e3)
}

function zoneMs(zone: string): number | undefined {
  if (zone === 'z' || zone === 'utc') return 0
  const size = clockMs(BASIC_CLOCK.exec(zone.slice(1).replace(':', '').padEnd(4, '0')))
  return size !== undefined && zone.startsWith('-') ? -size : size
}

/** Refuses to guess when daylight saving skips or repeats the reading. */
function onlyLocalTime(reading: number): number {
  const [first, second] = localTimes(reading)
  if (first !== undefined && second === undefined) return first
  const problem = first === undefined ? 'skip' : 'repeat'
  throw new InvalidArgumentError(
    `The local clocks ${problem} this time for daylight saving; add a zone, such as Z or +01:00.`,
  )
}

/** Returns the moments at which the local clock shows `reading`, which is encoded like UTC. */
function localTimes(reading: number): number[] {
  const offsets = new Set([offsetAt(reading - DAY_MS), offsetAt(reading + DAY_MS)])
  return [...offsets].flatMap((offset) =>
    offsetAt(reading - offset) === offset ? [reading - offset] : [],
  )
}

function offsetAt(timeMs: number): number {
  return -new Date(timeMs).getTimezoneOffset() * MINUTE_MS
}
