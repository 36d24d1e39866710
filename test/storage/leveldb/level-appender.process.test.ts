/** LevelDB finds exactly the entries that were appended without it. */

import { constants, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import {
  mkdtemp,
  open as openFile,
  readdir,
  rm,
  stat,
  statfs,
  symlink,
  truncate,
} from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'

import fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'

import { REAL_FILES } from '../../../src/storage/files.ts'
import {
  DIRECT_FILE_SYSTEMS,
  openAppender as openWith,
  SYNC,
  type LevelAppender,
  type Sync,
} from '../../../src/storage/leveldb/level-appender.ts'
import { extendLogFile, newestLogFile } from '../../../src/storage/leveldb/level-files.ts'
import { openLevel, type LevelDatabase } from '../../../src/storage/leveldb/level.ts'
import { PageWriter } from '../../../src/storage/leveldb/page-writer.ts'
import { blockPool, canBlockPool } from '../../support/storage/blocked-pool.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const OPTIONS = {
  writeBufferSize: 1 << 27,
  cacheSize: 1 << 20,
  maxFileSize: 1 << 24,
  maxOpenFiles: 9,
}

const WORKER = new URL('../../../dist/server/append-worker.js', import.meta.url)

function newWriter(file = WORKER): PageWriter {
  const writer = new PageWriter(file)
  onTestFinished(() => writer.close())
  return writer
}

function openAppender(directory: string, sync: Sync, writer = newWriter()): Promise<LevelAppender> {
  return openWith(directory, sync, writer)
}

async function open(directory: string): Promise<LevelDatabase> {
  const opened = await openLevel(directory, OPTIONS)
  if (!opened.ok) throw new Error(opened.message)
  return opened.db
}

async function newDatabase(): Promise<string> {
  const directory = await temporaryDirectory()
  await (await open(directory)).close()
  return directory
}

/** Long values are compared by their checksums. */
function entry(key: string, value: Uint8Array): string {
  return `${key}: ${value.length} bytes, ${crc32(value)}`
}

async function entriesIn(directory: string): Promise<readonly string[]> {
  const db = await open(directory)
  const entries = await db.iterator({ gte: Buffer.alloc(0) }).all()
  await db.close()
  return entries.map(([key, value]) => entry(Buffer.from(key).toString(), value))
}

/** Many of these lengths end just before, at or after a block boundary, or span several blocks. */
const valueBytes = fc.oneof(
  fc.integer({ min: 0, max: 300 }),
  fc.integer({ min: 32_650, max: 32_768 }),
  fc.integer({ min: 0, max: 200_000 }),
)

describe.each(['with-write', 'after-write', 'never'] as const)(
  'entries added and synced %s',
  (sync) => {
    test('LevelDB finds every entry, even after a second round', async () => {
      const writer = newWriter()
      const sizes = fc.array(valueBytes, { minLength: 1, maxLength: 12 })
      await fc.assert(
        fc.asyncProperty(fc.array(sizes, { minLength: 1, maxLength: 2 }), async (lives) => {
          const directory = await newDatabase()
          const expected: string[] = []
          for (const life of lives) {
            const appender = await openAppender(directory, sync, writer)
            for (const bytes of life) {
              const sequence = expected.length + 1
              const key = String(sequence).padStart(6, '0')
              const value = Buffer.alloc(bytes, `value ${sequence} `)
              await appender.put(sequence, Buffer.from(key), value, {
                mayBlock: sequence % 2 === 0,
              })
              expected.push(entry(key, value))
            }
            await appender.close()
            expect(await entriesIn(directory)).toEqual(expected)
          }
        }),
        { numRuns: 15 * TEST_FACTOR },
      )
    })
  },
)

test('the later of two entries with one key wins, whatever their sequence numbers', async () => {
  const directory = await newDatabase()
  const appender = await openAppender(directory, SYNC)
  const key = Buffer.from('key')
  for (const sequence of [1, 2 ** 32 - 1, 2 ** 32, 2 ** 40 + 5]) {
    await appender.put(sequence, key, Buffer.from(`value ${sequence}`))
  }
  await appender.close()
  expect(await entriesIn(directory)).toEqual([entry('key', Buffer.from(`value ${2 ** 40 + 5}`))])
})

test.each([false, true])('reports a full disk (blocking: %s)', async (mayBlock) => {
  const directory = await newDatabase()
  const path = join(directory, newestLogFile(await readdir(directory))!)
  await rm(path)
  await symlink('/dev/full', path)
  const appender = await openAppender(directory, 'never')
  const written = appender.put(1, Buffer.from('key'), Buffer.from('value'), { mayBlock })
  await expect(written).rejects.toThrow('ENOSPC')
  await appender.close()
})

test.each([false, true])('writes an entry of 40 MiB (blocking: %s)', async (mayBlock) => {
  const directory = await newDatabase()
  const appender = await openAppender(directory, SYNC)
  const value = Buffer.alloc(40 * 1024 * 1024, 'large ')
  await appender.put(1, Buffer.from('large'), value, { mayBlock })
  await appender.close()
  expect(await entriesIn(directory)).toEqual([entry('large', value)])
})

test('rejects a log file that already has entries, whatever its length', async () => {
  const directory = await newDatabase()
  const appender = await openAppender(directory, SYNC)
  await appender.put(1, Buffer.from('key'), Buffer.from('value'))
  await appender.close()
  const name = newestLogFile(await readdir(directory))!
  await expect(openAppender(directory, SYNC)).rejects.toThrow(
    `${name} in ${directory} is not empty`,
  )
  await (await open(directory)).close()
  const next = newestLogFile(await readdir(directory))!
  await truncate(join(directory, next), 100_000)
  await (await openAppender(directory, SYNC)).close()
  expect(await entriesIn(directory)).toEqual([entry('key', Buffer.from('value'))])
})

test('frees the preallocated space on close', async () => {
  const directory = await newDatabase()
  await extendLogFile(directory, 1 << 20)
  const appender = await openAppender(directory, SYNC)
  await appender.put(1, Buffer.from('key'), Buffer.from('value'))
  const log = join(directory, newestLogFile(await readdir(directory)) ?? '')
  expect((await stat(log)).size).toBe(1 << 20)
  await appender.close()
  expect((await stat(log)).size).toBeLessThan(100)
  expect(await entriesIn(directory)).toEqual([entry('key', Buffer.from('value'))])
})

test('writes zeros ahead, so that later syncs record no new blocks', async () => {
  const directory = await newDatabase()
  await extendLogFile(directory, 1 << 20)
  const log = join(directory, newestLogFile(await readdir(directory))!)
  const appender = await openAppender(directory, SYNC)
  const blocks: number[] = []
  for (let sequence = 1; sequence <= 100; sequence++) {
    await appender.put(sequence, Buffer.from(`${1000 + sequence}`), Buffer.alloc(5000, 'value'))
    blocks.push((await stat(log)).blocks)
  }
  expect(new Set(blocks).size).toBeLessThan(10)
  await appender.close()
  expect(await entriesIn(directory)).toHaveLength(100)
})

function isWrittenDirectly(directory: string): boolean {
  return readdirSync('/proc/self/fd').some((fd) => {
    try {
      const [, flags = ''] =
        /flags:\s+(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8')) ?? []
      const isDirect = (Number.parseInt(flags, 8) & constants.O_DIRECT) !== 0
      return isDirect && readlinkSync(`/proc/self/fd/${fd}`).startsWith(directory)
    } catch {
      return false
    }
  })
}

const takesDirect = DIRECT_FILE_SYSTEMS.has((await statfs(import.meta.dirname)).type)

/** The usual temporary folder is in memory, where alignment does not matter. */
async function databaseOnDisk(): Promise<string> {
  const directory = await mkdtemp(join(import.meta.dirname, '../../../node_modules/.direct-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  await (await open(directory)).close()
  return directory
}

test.runIf(takesDirect).each([true, false])(
  'writes past the page cache if the file system takes that (%s)',
  async (isTaken) => {
    const directory = await databaseOnDisk()
    const handle = await openFile(directory)
    await handle.close()
    const write = vi.spyOn(Object.getPrototypeOf(handle), 'write')
    onTestFinished(() => write.mockRestore())
    if (!isTaken) write.mockRejectedValueOnce(new Error('EINVAL'))
    const appender = await openAppender(directory, SYNC)
    expect([isWrittenDirectly(directory), appender.isDirect]).toEqual([isTaken, isTaken])
    const values = [5, 100_000, 5000].map((bytes) => Buffer.alloc(bytes, 'value'))
    for (const [i, value] of values.entries()) await appender.put(i + 1, Buffer.from(`${i}`), value)
    await appender.close()
    expect(await entriesIn(directory)).toEqual(values.map((value, i) => entry(`${i}`, value)))
  },
)

test.runIf(takesDirect).each([false, true])(
  'syncs after a direct write that extends the file, and after no other (blocking: %s)',
  async (mayBlock) => {
    const directory = await databaseOnDisk()
    await extendLogFile(directory, 1 << 20)
    const writer = newWriter()
    const write = vi.spyOn(writer, 'write')
    const appender = await openAppender(directory, SYNC, writer)
    // The fifth entry ends in the same page as the fourth.
    for (const [i, bytes] of [5, 900_000, 200_000, 5000, 5].entries()) {
      await appender.put(i + 1, Buffer.from(`${i}`), Buffer.alloc(bytes), { mayBlock })
    }
    await appender.close()
    const syncs = write.mock.calls.map(([{ needsSync }]) => needsSync)
    expect(syncs).toEqual([false, false, true, true, false])
  },
)

test.runIf(process.platform === 'linux')('appends with one system call', async () => {
  const appender = await openAppender(await newDatabase(), SYNC)
  const writeCalls = (): number =>
    Number(/syscw: (\d+)/.exec(readFileSync('/proc/thread-self/io', 'utf8'))?.[1])
  await appender.put(1, Buffer.from('1'), Buffer.from('value'))
  const before = writeCalls()
  const written = appender.put(2, Buffer.from('2'), Buffer.from('value'), { mayBlock: true })
  expect(writeCalls() - before).toBe(1)
  await written
  await appender.close()
})

describe.runIf(canBlockPool)('while the thread pool is blocked', () => {
  test('entries are written', async () => {
    const directory = await newDatabase()
    const appender = await openAppender(directory, 'after-write')
    const values = [5, 100_000, 17_000_000, 5000].map((bytes) => Buffer.alloc(bytes, 'value'))
    const release = blockPool(await temporaryDirectory())
    for (const [i, value] of values.entries()) await appender.put(i + 1, Buffer.from(`${i}`), value)
    await release()
    await appender.close()
    expect(await entriesIn(directory)).toEqual(values.map((value, i) => entry(`${i}`, value)))
  })

  test('a full disk is reported', async () => {
    const directory = await newDatabase()
    const path = join(directory, newestLogFile(await readdir(directory))!)
    await rm(path)
    await symlink('/dev/full', path)
    const appender = await openAppender(directory, 'never')
    const release = blockPool(await temporaryDirectory())
    const written = appender.put(1, Buffer.from('key'), Buffer.from('value'))
    await expect(written).rejects.toMatchObject({ code: 'ENOSPC' })
    await release()
    await appender.close()
  })
})

test.each([
  ['leave the pool once the thread runs', WORKER, true],
  ['stay in the pool if the thread cannot start', new URL('file:///missing-worker.js'), false],
])('writes and their marks %s', async (_, file, hasThread) => {
  const directory = await newDatabase()
  const writer = newWriter(file)
  const inPool = vi.spyOn(writer.memory, 'writeInPool')
  const appender = await openAppender(directory, SYNC, writer)
  let count = 0
  const markPath = join(directory, 'mark')
  const markFile = await REAL_FILES.openOverwritable(markPath)
  do {
    const mark = { file: markFile, bytes: Buffer.alloc(28, ++count) }
    await appender.put(count, Buffer.from(`${count}`), Buffer.from('value'), { mark })
    expect(await REAL_FILES.read(markPath)).toEqual(mark.bytes)
  } while (hasThread ? inPool.mock.calls.length === count : count < 200)
  await markFile.close()
  await appender.close()
  expect(inPool).toHaveBeenCalledTimes(hasThread ? count - 1 : count)
  expect(await entriesIn(directory)).toHaveLength(count)
})
