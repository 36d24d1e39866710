/**
 * Two things that LevelDB does not do with its files: preallocating the log file (extendLogFile),
 * and verifying files before they are used (findDamage).
 *
 * LevelDB reads table blocks without verifying their checksums, so one flipped bit can lose
 * records, resurrect deleted ones, or trip an assertion that kills the process silently. So before
 * a database is opened, we check every block of the live tables that its manifest lists.
 *
 * LevelDB does verify log files, and drops damaged records. But if it cannot read one (no
 * permission, no free descriptors), it treats the file as empty and deletes it. So we read log
 * files first.
 */

import { open, readdir, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'

import { reasonOf } from '../../base/reason.ts'
import { isNotFound } from '../failure.ts'
import { unlessAbsent } from '../paths.ts'
import { fileName, readVersion, type LiveTable } from './level-manifest.ts'
import { tableDamage } from './level-table.ts'

/** LevelDB's diagnostic text. Each open starts a new one, and every flush and merge adds to it. */
export const INFO_LOG = 'LOG'
const LOG_PIECE_BYTES = 1024 * 1024

/**
 * Describes the first damage in the database's files, if any. Rejects if a file cannot be read.
 *
 * The log file that the manifest names must exist, because it is deleted only after a later
 * manifest edit is durable. If it is gone, that edit and its table were lost, even though the
 * manifest looks as if a crash had merely torn its end.
 *
 * Tables whose keys all come before `checkedFrom` get only a size check.
 */
export async function findDamage(
  directory: string,
  checkedFrom: Buffer = Buffer.alloc(0),
): Promise<string | undefined> {
  const version = await readVersion(directory)
  if (version === undefined) return undefined
  if (version === 'damaged') return 'its manifest is damaged'
  const { logNumber, tables } = version
  if (logNumber > 0) {
    const log = fileName(logNumber, 'log')
    const found = await stat(join(directory, log)).catch(unlessAbsent)
    if (found === undefined) return `its log file ${log} is missing, or the manifest is truncated`
    await readLogs(directory, logNumber)
  }
  const checked: LiveTable[] = []
  for (const table of tables.values()) {
    if (table.largest.compare(checkedFrom) >= 0) {
      checked.push(table)
      continue
    }
    const name = fileName(table.number, 'ldb')
    const found = await stat(join(directory, name)).catch(unlessAbsent)
    if (found?.size !== table.size) return `table ${name} is missing or has the wrong size`
  }
  for await (const { name, content } of readTables(directory, checked)) {
    const damage = damageIn(content)
    if (damage !== undefined && (await isLive(directory, name))) return `table ${name} ${damage}`
  }
  return undefined
}

/**
 * Reads the log files that LevelDB will read. A stream's small chunks would double the CPU time.
 */
async function readLogs(directory: string, firstNumber: number): Promise<void> {
  const numbers = logNumbers(await readdir(directory)).filter((number) => number >= firstNumber)
  if (numbers.length === 0) return
  const memory = Buffer.allocUnsafeSlow(LOG_PIECE_BYTES)
  for (const number of numbers) {
    const file = await open(join(directory, fileName(number, 'log')))
    try {
      while ((await file.read(memory)).bytesRead > 0);
    } finally {
      await file.close()
    }
  }
}

export interface ReadTable {
  readonly name: string
  /** The bytes, a description of damage, or the error of a failed read, which is not damage. */
  readonly content: Buffer | string | Error
}

/** Reads the tables in order, one ahead, alternating between two buffers. */
async function* readTables(
  directory: string,
  tables: readonly LiveTable[],
): AsyncGenerator<ReadTable> {
  const largest = largestSize(tables)
  let memory = Buffer.allocUnsafeSlow(largest)
  let other = Buffer.allocUnsafeSlow(largest)
  let ahead: Promise<ReadTable> | undefined
  for (const table of tables) {
    const reading = readTable(directory, table, memory)
    if (ahead !== undefined) yield await ahead
    ahead = reading
    ;[memory, other] = [other, memory]
  }
  if (ahead !== undefined) yield await ahead
}

/** Checks one table file. Returns its damage, if any, and the buffer for reuse. */
export async function damageOf(
  directory: string,
  name: string,
  memory: Buffer = Buffer.alloc(0),
): Promise<{ readonly damage: string | undefined; readonly memory: Buffer }> {
  const { size } = await stat(join(directory, name))
  const room = size > memory.length ? Buffer.allocUnsafeSlow(size) : memory
  const number = Number.parseInt(name, 10)
  const { content } = await readTable(directory, { number, size }, room)
  return { damage: damageIn(content), memory: room }
}

function damageIn(content: ReadTable['content']): string | undefined {
  if (content instanceof Error) throw content
  if (typeof content === 'string') return content
  const damage = tableDamage(content)
  return damage === undefined ? undefined : `is damaged: ${damage}`
}

/** In a database that is in use, LevelDB may have replaced a table by another one. */
async function isLive(directory: string, table: string): Promise<boolean> {
  const version = await readVersion(directory)
  return typeof version !== 'object' || version.tables.has(Number.parseInt(table, 10))
}

function largestSize(tables: readonly LiveTable[]): number {
  return tables.reduce((largest, { size }) => Math.max(largest, size), 0)
}

/**
 * Reads a table into `memory`, which must be large enough, or only the bytes from `start` to `end`.
 */
export async function readTable(
  directory: string,
  { number, size }: Pick<LiveTable, 'number' | 'size'>,
  memory: Buffer,
  { start, end } = { start: 0, end: size },
): Promise<ReadTable> {
  const name = fileName(number, 'ldb')
  const content = memory.subarray(0, end - start)
  try {
    const found = await readAt(join(directory, name), content, start)
    if (found === size && end <= size) return { name, content }
    return { name, content: `has ${found} bytes instead of ${Math.max(size, end)}` }
  } catch (error) {
    if (isNotFound(error)) return { name, content: 'is missing' }
    return { name, content: new Error(`table ${name} cannot be read: ${reasonOf(error)}`) }
  }
}

/** Fills `content` unless the file ends first, and returns the file's size. */
async function readAt(path: string, content: Buffer, start: number): Promise<number> {
  const file = await open(path)
  try {
    for (let at = 0; at < content.length;) {
      const { bytesRead } = await file.read(content, at, content.length - at, start + at)
      if (bytesRead === 0) return start + at
      at += bytesRead
    }
    return (await file.stat()).size
  } finally {
    await file.close()
  }
}

/**
 * Extends a database's newest log file with zeros to `bytes`. Readers treat zeros like the end of
 * the file. A file that is already half that long is left alone.
 */
export async function extendLogFile(directory: string, bytes: number): Promise<void> {
  const name = newestLogFile(await readdir(directory))
  if (name === undefined) return
  const path = join(directory, name)
  const { size } = await stat(path)
  if (size < bytes / 2) await truncate(path, bytes)
}

/** Picks the log file that receives new writes from a directory listing. */
export function newestLogFile(names: readonly string[]): string | undefined {
  const numbers = logNumbers(names)
  return numbers.length === 0 ? undefined : fileName(Math.max(...numbers), 'log')
}

export function logNumbers(names: readonly string[]): readonly number[] {
  return names.flatMap((name) => (/^\d+\.log$/.test(name) ? [Number.parseInt(name, 10)] : []))
}
