/** Writes a command's output, and formats the numbers in it. */

import { Option } from 'commander'
import { bytesOfText } from './raw-text.ts'

export type Line = string | Uint8Array

const NEWLINE = Buffer.from('\n')
const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB']

/** Declares `--write-out` for a standalone command. */
export function outputOption(...formats: readonly string[]): Option {
  return new Option('-w, --write-out <format>', 'output format').choices(formats).default('simple')
}

/** Writes keys and values byte for byte: they need not be text. */
export function print(lines: readonly Line[]): void {
  const parts = lines.flatMap((line) => [
    typeof line === 'string' ? bytesOfText(line) : line,
    NEWLINE,
  ])
  process.stdout.write(Buffer.concat(parts))
}

export function warn(line: string): void {
  process.stderr.write(`${line}\n`)
}

/** Uses powers of 1,000 and at least two digits: 1.5 kB, 20 kB. */
export function sizeText(bytes: number): string {
  const power = Math.floor(Math.log10(Math.max(bytes, 1)) / 3)
  // etcdctl rounds twice: to tenths, and then halves to the even number.
  const value = Math.round((bytes / 1000 ** power) * 10) / 10
  const whole = value % 1 === 0.5 ? 2 * Math.round(value / 2) : Math.round(value)
  return `${power > 0 && value < 10 ? value.toFixed(1) : whole} ${UNITS[power]}`
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** `1 key`, `1,234 keys`. */
export function keysText(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'key' : 'keys'}`
}

export function grouped(value: number): string {
  return value.toLocaleString('en-US')
}
