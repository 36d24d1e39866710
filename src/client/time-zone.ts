/**
 * Reads time zones as the C library does, so that a time means here what it means to `date`. Node
 * goes by a zone's name alone. It silently uses another zone if a file is mounted over
 * /etc/localtime, or if TZ holds a path or a rule.
 */

import { readFileSync, statSync } from 'node:fs'
import { resolve } from 'node:path'

/** Returns the milliseconds that the zone's clocks are ahead of UTC at a moment. */
export type TimeZone = (timeMs: number) => number

const SECOND_MS = 1000
const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** The largest zone file has about 4 kB. */
const FILE_BYTES_MAX = 1 << 20
const HEADER_BYTES = 44
/** The database's names of three letters, except those of UTC. */
const SHORT_NAMES = ['CET', 'EET', 'EST', 'HST', 'MET', 'MST', 'PRC', 'ROC', 'ROK', 'WET']

const NAME = String.raw`(?:[a-z]{3,}|<[\w+-]{3,}>)`
const OFFSET = String.raw`([+-]?\d{1,3}(?::\d\d?){0,2})`
const CHANGE = String.raw`,(J?\d{1,3}|M(?:0?[1-9]|1[0-2])\.[1-5]\.[0-6])(?:/${OFFSET})?`
/** As in `CET-1CEST,M3.5.0,M10.5.0/3`. */
const RULE = new RegExp(`^${NAME}${OFFSET}(?:${NAME}${OFFSET}?${CHANGE}${CHANGE})?$`, 'i')

/** Returns undefined if TZ or the system's file is not a zone. */
export function systemZone(tz: string | undefined, file = '/etc/localtime'): TimeZone | undefined {
  if (tz !== undefined) {
    const name = tz.replace(/^:/, '')
    return name === '' ? () => 0 : (zoneOfVariable(name) ?? zoneOfRule(name))
  }
  if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) return zoneOfFile(file)
  return (timeMs) => -new Date(timeMs).getTimezoneOffset() * 60_000
}

/** Takes a name such as `Asia/Tokyo`, or a file's path. */
export function namedZone(name: string): TimeZone | undefined {
  return zoneOfFile(pathOf(name)) ?? zoneOfNode(name)
}

/**
 * Node also knows names that no zone file has, such as `JST` and `europe/berlin`. `date` uses UTC.
 */
function zoneOfVariable(name: string): TimeZone | undefined {
  const ofFile = zoneOfFile(pathOf(name))
  if (ofFile !== undefined) return ofFile
  const ofNode = zoneOfNode(name)
  return ofNode === undefined || isFileName(name) ? ofNode : () => 0
}

/** Whether a name that Node knows is spelled as in the time zone database. */
function isFileName(timeZone: string): boolean {
  if (timeZone.length === 3) return SHORT_NAMES.includes(timeZone)
  const known = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
  // Node gives another name for an alias, so only its initials can be checked.
  const isAlias = known.toLowerCase() !== timeZone.toLowerCase()
  return isAlias ? timeZone.split('/').every((part) => /^[A-Z]/.test(part)) : known === timeZone
}

function pathOf(name: string): string {
  return resolve(process.env['TZDIR'] ?? '/usr/share/zoneinfo', name)
}

/** Small container images have no zone files, but Node has its own copy. */
function zoneOfNode(timeZone: string): TimeZone | undefined {
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
    return (timeMs) => durationMs(/GMT(.+)/.exec(format.format(timeMs))?.[1] ?? '0')
  } catch {
    return undefined
  }
}

function zoneOfFile(path: string): TimeZone | undefined {
  try {
    const stats = statSync(path)
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX) return undefined
    return zoneOfTzif(readFileSync(path))
  } catch {
    // The file is missing or cut short.
    return undefined
  }
}

/**
 * Reads the 64-bit part of a TZif file (RFC 8536): a list of changes, and a rule for later times.
 */
function zoneOfTzif(file: Buffer): TimeZone | undefined {
  if (!/^TZif[2-9]/.test(file.toString('latin1', 0, 5))) return undefined
  const part = file.subarray(partLength(file, 4))
  const count = part.readUInt32BE(32)
  const typeIndexes = HEADER_BYTES + count * 8
  const types = HEADER_BYTES + count * 9
  const offsetOf = (type: number): number => part.readInt32BE(types + type * 6) * SECOND_MS
  const changes = Array.from({ length: Math.min(count, part.length) }, (_, index) => ({
    atMs: Number(part.readBigInt64BE(HEADER_BYTES + index * 8)) * SECOND_MS,
    offsetMs: offsetOf(part.readUInt8(typeIndexes + index)),
  }))
  const footer = part.toString('latin1', partLength(part, 8))
  if (!footer.endsWith('\n')) return undefined
  const first = offsetOf(0)
  const rule = zoneOfRule(footer.trim())
  return (timeMs) => {
    const change = changes.findLast(({ atMs }) => atMs <= timeMs)
    return change === changes.at(-1) && rule ? rule(timeMs) : (change?.offsetMs ?? first)
  }
}

/** The header counts the entries of six lists. */
function partLength(part: Buffer, timeBytes: number): number {
  const sizes = [1, 1, timeBytes + 4, timeBytes + 1, 6, 1]
  return sizes.reduce((sum, size, at) => sum + size * part.readUInt32BE(20 + at * 4), HEADER_BYTES)
}

/** POSIX counts offsets westwards, and gives each change in the local time before it. */
function zoneOfRule(text: string): TimeZone | undefined {
  const [, west, summerWest, start, startTime = '2', end, endTime = '2'] = RULE.exec(text) ?? []
  if (west === undefined) return undefined
  const standard = 0 - durationMs(west)
  if (start === undefined || end === undefined) return () => standard
  const summer = summerWest === undefined ? standard + HOUR_MS : 0 - durationMs(summerWest)
  return (timeMs) => {
    const year = new Date(timeMs + standard).getUTCFullYear()
    const from = dayMs(start, year) + durationMs(startTime) - standard
    const until = dayMs(end, year) + durationMs(endTime) - summer
    // South of the equator, summer spans the turn of the year.
    const isSummer =
      from < until ? from <= timeMs && timeMs < until : timeMs < until || from <= timeMs
    return isSummer ? summer : standard
  }
}

/** `M3.5.0` is the last Sunday of March. `J60` is always March 1; `59` counts leap days, from 0. */
function dayMs(day: string, year: number): number {
  const [first = 0, week = 0, weekday = 0] = day.replace(/^\D/, '').split('.').map(Number)
  if (/^\d/.test(day)) return Date.UTC(year, 0, first + 1)
  if (/^j/i.test(day)) return first < 60 ? Date.UTC(year, 0, first) : Date.UTC(year, 2, first - 59)
  const month = new Date(Date.UTC(year, first - 1))
  const found =
    month.getTime() + (((weekday - month.getUTCDay() + 7) % 7) + 7 * (week - 1)) * DAY_MS
  return found < Date.UTC(year, first) ? found : found - 7 * DAY_MS
}

/** Reads `-1`, `5:30` or `+02:00:00`. */
function durationMs(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(/^\D/, '').split(':').map(Number)
  return (/^[-−]/.test(text) ? -1 : 1) * (hours * HOUR_MS + (minutes * 60 + seconds) * SECOND_MS)
}
