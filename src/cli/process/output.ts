/** Writes a command's output. */

import { harmless, harmlessJson } from '../../base/visible-text.ts'
import { bytesOfText } from './raw-text.ts'

export type Line = string | Uint8Array

const NEWLINE = Buffer.from('\n')

/** Writes keys and values byte for byte: they need not be text. */
export function print(lines: readonly Line[]): void {
  const parts = lines.flatMap((line) => [
    typeof line === 'string' ? bytesOfText(line) : line,
    NEWLINE,
  ])
  process.stdout.write(Buffer.concat(parts))
}

/**
 * Whether output may have what a person likes and a script would trip over: quotes, totals and
 * tags.
 */
export function isPretty({ pretty }: { readonly pretty?: boolean }): boolean {
  return pretty ?? process.stdout.isTTY
}

/** For sentences that may quote other people's text. */
export function printText(lines: readonly string[]): void {
  print(lines.map(harmless))
}

export function jsonLine(value: object): string {
  return harmlessJson(JSON.stringify(value))
}

export function warn(line: string): void {
  process.stderr.write(`${harmless(line)}\n`)
}
