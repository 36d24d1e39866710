/**
 * Gives lines their priority in systemd's journal. The journal removes the prefix that carries it,
 * so its readers get the same text as the readers of any other output.
 */

import { fstatSync } from 'node:fs'
import type { StandardStream } from './log-outputs.ts'

/** Syslog's numbers. Other lines keep the unit's default, which is info. */
const PREFIXES: Readonly<Record<string, string>> = { debug: '<7>', warn: '<4>', error: '<3>' }

/**
 * A process inherits the variable even if its output is redirected, so the stream must match it.
 */
export function isJournal(stream: StandardStream): boolean {
  const journal = process.env['JOURNAL_STREAM']
  if (journal === undefined) return false
  const { dev, ino } = fstatSync(stream === 'stdout' ? 1 : 2, { bigint: true })
  return journal === `${dev}:${ino}`
}

export function withPriority(level: string, line: string): string {
  return (PREFIXES[level] ?? '') + line
}
