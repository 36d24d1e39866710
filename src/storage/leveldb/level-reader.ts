/**
 * Reads values from the files of a closed LevelDB database, on libuv's pool. LevelDB must not open
 * a database that has an appender: its recovery would replace the file that the appender writes.
 *
 * Each key must have been written once, and in ascending order.
 */

import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'

import { PAGE_BYTES } from './last-pages.ts'
import type { AppendedFile } from './level-appender.ts'
import { logRecords, valueOfPut } from './level-log.ts'
import { fileName, readVersion } from './level-manifest.ts'
import { tableValues } from './level-table.ts'

export interface ValueRange {
  readonly firstKey: Buffer
  readonly lastKey: Buffer
  /** The bytes of the log file that hold exactly these keys. Without it, they are in tables. */
  readonly appended?: AppendedFile & { readonly start: number; readonly end: number }
}

/** Damage may make it return fewer values, so the caller must count them. */
export async function readValues(directory: string, range: ValueRange): Promise<Uint8Array[]> {
  if (range.appended === undefined) return readTables(directory, range)
  const { name, isDirect, start, end } = range.appended
  const bytes = await (isDirect ? readDirectly : readBytes)(join(directory, name), start, end)
  const records = [...logRecords(bytes, start)]
  return records.flatMap((record) => (record === 'damaged' ? [] : [valueOfPut(record)]))
}

async function readTables(directory: string, { firstKey, lastKey }: ValueRange): Promise<Buffer[]> {
  const version = await readVersion(directory)
  if (typeof version !== 'object') throw new Error('its manifest cannot be read')
  const tables = [...version.tables.values()]
    .filter(
      ({ smallest, largest }) => smallest.compare(lastKey) <= 0 && largest.compare(firstKey) >= 0,
    )
    .sort((a, b) => a.smallest.compare(b.smallest))
  const values: Buffer[] = []
  let from = firstKey
  for (const { number, size, largest } of tables) {
    // Tables overlap after a repeated recovery (level-recovery.ts).
    if (largest.compare(from) < 0 || lastKey.compare(from) < 0) continue
    const path = join(directory, fileName(number, 'ldb'))
    const read = (start: number, end: number): Promise<Buffer> => readBytes(path, start, end)
    values.push(...(await tableValues({ size, read }, from, lastKey)))
    from = Buffer.concat([largest, Buffer.of(0)])
  }
  return values
}

function readBytes(path: string, start: number, end: number): Promise<Buffer> {
  return readInto(Buffer.allocUnsafeSlow(end - start), path, start, constants.O_RDONLY)
}

/** V8 maps whole pages for a resizable buffer, and returns them when it shrinks. */
const Resizable = ArrayBuffer as unknown as new (
  length: number,
  options: { maxByteLength: number },
) => ArrayBuffer & { resize(length: number): void }

/**
 * A buffered read, or its read-ahead, could cache a page just as a direct write changes it. The
 * next start would then recover the outdated page.
 */
async function readDirectly(path: string, start: number, end: number): Promise<Buffer> {
  const from = start - (start % PAGE_BYTES)
  const length = Math.ceil((end - from) / PAGE_BYTES) * PAGE_BYTES
  const pages = new Resizable(length, { maxByteLength: length })
  try {
    const flags = constants.O_RDONLY | constants.O_DIRECT
    const bytes = await readInto(Buffer.from(pages, 0, length), path, from, flags)
    return Buffer.from(bytes.subarray(start - from, end - from))
  } finally {
    pages.resize(0)
  }
}

async function readInto(
  buffer: Buffer,
  path: string,
  from: number,
  flags: number,
): Promise<Buffer> {
  const file = await open(path, flags)
  try {
    const { bytesRead } = await file.read(buffer, 0, buffer.length, from)
    return buffer.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}
