/** Writes a command's output. */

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

export function warn(line: string): void {
  process.stderr.write(`${line}\n`)
}
