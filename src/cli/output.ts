/** What the commands for clients print, in the forms of etcdctl: text for people, JSON for programs. */

import { Option } from 'commander'
import { keyToBytes } from '../base/key.ts'
import { jsonOf } from '../codec/json-writer.ts'
import { methodTypes } from '../codec/json-types.ts'
import { decodeKeyValue } from '../codec/mvccpb.ts'

export type Line = string | Uint8Array

const NEWLINE = Buffer.from('\n')
const UNITS = ['B', 'kB', 'MB', 'GB', 'TB']

/** A new one for each command: an option belongs to one. */
export function outputOption(...forms: readonly string[]): Option {
  return new Option('-w, --write-out <form>', 'how to print').choices(forms).default('simple')
}

/** Keys and values go out as they are: they need not be text. */
export function print(lines: readonly Line[]): void {
  const parts = lines.flatMap((line) => [
    typeof line === 'string' ? Buffer.from(line) : line,
    NEWLINE,
  ])
  process.stdout.write(Buffer.concat(parts))
}

/** The answer of the method at `path`, as etcdctl has it: 64-bit numbers are numbers. */
export function jsonAnswer(path: string, answer: Uint8Array): string {
  const text = jsonOf(methodTypes(path).response, answer)
  // Bytes are base64, which may be digits alone; they have these names.
  return text.replace(/"(?!key"|value"|name")(\w+)":"(-?\d+)"/g, '"$1":$2')
}

/** A key and its value, each on a line. */
export function pairLines(record: Uint8Array): Line[] {
  const { key, value } = decodeKeyValue(record)
  return [keyToBytes(key), value]
}

/** Two digits or more, in powers of 1,000: 1.5 kB, 20 kB. */
export function sizeText(bytes: number): string {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), UNITS.length - 1)
  const value = bytes / 1000 ** power
  return `${power > 0 && value < 10 ? value.toFixed(1) : Math.round(value)} ${UNITS[power]}`
}

/** `1 key`, `2 keys`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
