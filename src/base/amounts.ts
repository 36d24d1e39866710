/** Formats counts, sizes and durations for people. */

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB']
const BINARY_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

/** Uses powers of 1,000 and at least two digits: 1.5 kB, 20 kB. */
export function sizeText(bytes: number): string {
  const power = Math.floor(Math.log10(Math.max(bytes, 1)) / 3)
  // etcdctl rounds twice: to tenths, and then halves to the even number.
  const value = Math.round((bytes / 1000 ** power) * 10) / 10
  const whole = value % 1 === 0.5 ? 2 * Math.round(value / 2) : Math.round(value)
  return `${power > 0 && value < 10 ? value.toFixed(1) : whole} ${UNITS[power]}`
}

/** Uses powers of 1,024, as a member's limits do in its flags and its log: 1.5 GiB, 512 MiB. */
export function binarySizeText(bytes: number): string {
  const power = Math.floor(Math.log2(Math.max(bytes, 1)) / 10)
  const value = bytes / 1024 ** power
  return `${value < 10 ? Number(value.toFixed(2)) : Math.round(value)} ${BINARY_UNITS[power]}`
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** `1 key`, `1,234 keys`. */
export function keysText(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'key' : 'keys'}`
}

/** Groups the digits of a whole number: `1,234`. */
export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',')
}

const DAY_SECONDS = 86_400

/** Rounds up: `14 s`, `3 min`, `2 h 5 min`. From two days on, it gives whole days. */
export function roughDurationText(ms: number): string {
  const seconds = Math.ceil(ms / 1000)
  if (seconds < 60) return `${seconds} s`
  const minutes = Math.ceil(seconds / 60)
  if (seconds >= 2 * DAY_SECONDS) return `${Math.floor(seconds / DAY_SECONDS)} days`
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}
