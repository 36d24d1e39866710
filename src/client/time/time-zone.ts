/** Time zones, from Node's own database. */

import { readFileSync, statSync } from 'node:fs'

/** Returns the milliseconds that the zone's clocks are ahead of UTC at a moment. */
export type TimeZone = (timeMs: number) => number

/** A zone file ends with its rule for the far future, such as `CET-1CEST,M3.5.0,M10.5.0/3`. */
const LAST_RULE = /\n(?:<.*?>|[a-z]+)([+-]?[\d:]+)(.*)\n$/i
const FAR_SEASONS = [Date.UTC(2100, 0), Date.UTC(2100, 6)]

/** Returns undefined if Node does not know the zone, as when TZ holds a rule or a path. */
export function systemZone(tz: string | undefined, file = '/etc/localtime'): TimeZone | undefined {
  const name = tz?.replace(/^:/, '') ?? file
  if (name !== file) return namedZone(name || 'UTC')
  const zone: TimeZone = (timeMs) => 0 - new Date(timeMs).getTimezoneOffset() * 60_000
  return contradicts(file, zone) ? undefined : zone
}

/** Takes a name such as `Asia/Tokyo`. */
export function namedZone(timeZone: string): TimeZone | undefined {
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
    return (timeMs) => offsetMs(/GMT(.+)/.exec(format.format(timeMs))?.[1] ?? '0')
  } catch {
    return undefined
  }
}

/**
 * Node goes by the name that /etc/localtime links to. So it takes the wrong zone, and a revert the
 * wrong hour, in a container with the host's file mounted there.
 */
function contradicts(file: string, zone: TimeZone): boolean {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return false
  const [, west, summer] = LAST_RULE.exec(readFileSync(file, 'latin1')) ?? []
  if (west === undefined) return false
  const offsets = new Set(FAR_SEASONS.map(zone))
  return !offsets.has(-offsetMs(west)) || offsets.size !== (summer === '' ? 1 : 2)
}

/** Reads `-1`, `5:30` or `+02:00:00`. */
function offsetMs(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(/^\D/, '').split(':').map(Number)
  return (/^[-−]/.test(text) ? -1000 : 1000) * (hours * 3600 + minutes * 60 + seconds)
}
