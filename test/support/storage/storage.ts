/** Helpers for storage tests: temporary folders, a recording logger and generated entries. */

import { rmSync } from 'node:fs'
import { mkdir, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { onTestFinished } from 'vitest'

import type { Logger } from '../../../src/base/ports.ts'
import type { Entry } from '../../../src/raft/types.ts'
import type { Files } from '../../../src/storage/files.ts'
import { openRaftLogStore } from '../../../src/storage/log/raft-log-store.ts'
import type { OpenedRaftLog } from '../../../src/storage/log/raft-log-store.ts'
import { openStateStore } from '../../../src/storage/state/state-store.ts'
import type { OpenedStateStore } from '../../../src/storage/state/state-store.ts'

export { bytes } from '../bytes.ts'
export { imageOf, restoreImage, type Image } from './image.ts'

/** A store also creates names next to its folder, so each store gets its own parent. */
export async function temporaryDirectory(): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), 'quorate-storage-'))
  // The cleanup must not depend on libuv's pool, which the files of one worker share.
  onTestFinished(() => rmSync(parent, { recursive: true, force: true, maxRetries: 3 }))
  const directory = join(parent, 'store')
  await mkdir(directory)
  return directory
}

export interface RecordedLogger extends Logger {
  readonly warnings: string[]
}

export function recordedLogger(): RecordedLogger {
  const warnings: string[] = []
  const ignore = (): void => undefined
  return {
    warnings,
    debug: ignore,
    info: ignore,
    warn: (message) => void warnings.push(message),
    error: ignore,
  }
}

/** Fails the test when a store reports a failure that the test does not expect. */
export function unexpectedFatal(error: Error): never {
  throw error
}

export function quietOptions(onFatal: (error: Error) => void = unexpectedFatal): {
  readonly onFatal: (error: Error) => void
  readonly logger: RecordedLogger
} {
  return { onFatal, logger: recordedLogger() }
}

export type LogOpened = Extract<OpenedRaftLog, { ok: true }>
export type StateOpened = Extract<OpenedStateStore, { ok: true }>

export async function mustOpenLog(directory: string, files?: Files): Promise<LogOpened> {
  const opened = await openRaftLogStore(directory, { ...quietOptions(), ...(files && { files }) })
  if (!opened.ok) throw new Error(opened.message)
  return opened
}

export async function mustOpenState(directory: string, files?: Files): Promise<StateOpened> {
  const opened = await openStateStore(directory, { ...quietOptions(), ...(files && { files }) })
  if (!opened.ok) throw new Error(opened.message)
  return opened
}

/** Returns `count` entries from `index` on, whose data spell out their index and term. */
export function entriesFrom(index: number, count: number, term = 1, dataBytes = 0): Entry[] {
  return Array.from({ length: count }, (_, i) => ({
    index: index + i,
    term,
    type: (index + i) % 7 === 0 ? 'EntryConfChange' : 'EntryNormal',
    data: Buffer.from(`entry ${index + i} of term ${term}`.padEnd(dataBytes, '.')),
  }))
}

/** Converts entry data to text, so that views and copies compare equal. */
export function plain(entries: readonly Entry[]): unknown[] {
  return entries.map(({ data, ...rest }) => ({ ...rest, data: Buffer.from(data).toString() }))
}

/** Matches the end of every message about damaged data. */
export const DAMAGE_ADVICE = /; replace this member, or run "quorate restore" .+#damaged-data\)$/

export function flipped(content: Buffer, bit: number): Buffer {
  const copy = Buffer.from(content)
  const byte = bit >> 3
  copy[byte] = (copy[byte] ?? 0) ^ (1 << (bit & 7))
  return copy
}

/** Resolves with the error of the first fatal call. */
export function fatalTrap(): {
  readonly onFatal: (error: Error) => void
  readonly fatal: Promise<Error>
  readonly calls: Error[]
} {
  const calls: Error[] = []
  let settle: (error: Error) => void = () => undefined
  const fatal = new Promise<Error>((resolve) => {
    settle = resolve
  })
  const onFatal = (error: Error): void => {
    calls.push(error)
    settle(error)
  }
  return { onFatal, fatal, calls }
}
