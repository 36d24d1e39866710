/** Tests how the Raft log's segments are created, filled and removed without losing entries. */

import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { describe, expect, test } from 'vitest'

import { REAL_FILES } from '../../../src/storage/files.ts'
import { newestLogFile } from '../../../src/storage/leveldb/level-files.ts'
import type { RaftLogStore } from '../../../src/storage/ports.ts'
import { openRaftLogStore } from '../../../src/storage/log/raft-log-store.ts'
import type { OpenedRaftLog } from '../../../src/storage/log/raft-log-store.ts'
import { deferred } from '../../support/deferred.ts'
import { recordsOf } from '../../support/storage/level-log.ts'
import {
  entriesFrom,
  temporaryDirectory,
  imageOf,
  mustOpenLog,
  plain,
  quietOptions,
  restoreImage,
  type LogOpened,
  type RecordedLogger,
} from '../../support/storage/storage.ts'
import { WatchedFiles } from '../../support/storage/watched-files.ts'

const MIB = 1024 * 1024
const ENTRY_BYTES = 1000
/** The capacity of a segment in these tests, in blocks of one entry. */
const BLOCKS = 8
const logSegmentBytes = BLOCKS * ENTRY_BYTES

/** Real files on which preparing the second segment resolves `begun`, then blocks until `go`. */
function slowToPrepare(): {
  readonly watched: WatchedFiles
  readonly begun: Promise<void>
  readonly go: () => void
} {
  const begun = deferred()
  const gate = deferred()
  const watched = new WatchedFiles({
    logSegmentBytes,
    extendLogFile: (path) => {
      if (!path.endsWith('segment-000002.new')) return Promise.resolve()
      begun.resolve()
      return gate.promise
    },
  })
  return { watched, begun: begun.promise, go: gate.resolve }
}

async function newDirectory(): Promise<string> {
  return join(await temporaryDirectory(), 'log')
}

interface Opened extends LogOpened {
  readonly logger: RecordedLogger
}

async function openSmall(directory: string, { files }: WatchedFiles): Promise<Opened> {
  const options = quietOptions()
  const opened = await openRaftLogStore(directory, { ...options, files })
  if (!opened.ok) throw new Error(opened.message)
  return { ...opened, logger: options.logger }
}

/** Waits for all background work before each next block. */
async function append(
  { store }: { readonly store: RaftLogStore },
  watched: WatchedFiles,
  from: number,
  to: number,
): Promise<void> {
  for (let index = from; index <= to; index++) {
    await store.append({ entries: entriesFrom(index, 1, 1, ENTRY_BYTES) })
    await watched.idle()
  }
}

async function segmentsIn(directory: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter((name) => name.startsWith('segment-')).toSorted()
}

async function logFileIn(segment: string): Promise<Buffer> {
  const name = newestLogFile(await readdir(segment))
  if (name === undefined) throw new Error('a log file expected')
  return readFile(join(segment, name))
}

/** Counts a segment's single-entry blocks. Each has 75 bytes of its own and 32 from LevelDB. */
async function blocksIn(segment: string): Promise<number> {
  return Math.round(recordsOf(await logFileIn(segment)).length / (ENTRY_BYTES + 75 + 32))
}

async function reopened(directory: string): Promise<OpenedRaftLog> {
  const opened = await openRaftLogStore(directory, quietOptions())
  if (opened.ok) await opened.store.close()
  return opened
}

function expectEntries(opened: OpenedRaftLog, from: number, to: number): void {
  if (!opened.ok) throw new Error(opened.message)
  expect(plain(opened.recovered.entries)).toEqual(
    plain(entriesFrom(from, to - from + 1, 1, ENTRY_BYTES)),
  )
}

describe('the segments of a log', () => {
  test('segments fill in order, and the next one is prepared in time', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    expect(await segmentsIn(directory)).toEqual(['segment-000001'])
    await append(opened, watched, 1, 3)
    expect(await segmentsIn(directory)).toEqual(['segment-000001'])
    await append(opened, watched, 4, 4)
    expect(await segmentsIn(directory)).toEqual(['segment-000001', 'segment-000002'])
    await append(opened, watched, 5, 20)
    expect(await segmentsIn(directory)).toHaveLength(4)
    const counts = []
    for (const name of await segmentsIn(directory)) {
      counts.push(await blocksIn(join(directory, name)))
    }
    expect(counts).toEqual([8, 8, 4, 0])
    await opened.store.close()
    expectEntries(await reopened(directory), 1, 20)
  })

  test('a segment is removed once none of its blocks is needed, and not earlier', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 20)
    await opened.store.compact(7)
    expect(await segmentsIn(directory)).toHaveLength(4)
    await opened.store.compact(8)
    await opened.store.dropTail(7)
    expect((await segmentsIn(directory))[0]).toBe('segment-000001.old')
    await opened.store.dropTail(20)
    expect((await segmentsIn(directory))[0]).toBe('segment-000002')
    await opened.store.compact(20)
    await opened.store.dropTail(20)
    expect(await segmentsIn(directory)).toEqual(['segment-000003', 'segment-000004'])
    await append(opened, watched, 21, 22)
    await opened.store.close()
    expectEntries(await reopened(directory), 21, 22)
  })

  test.each([
    ['No space left on device', true],
    ['is in use', false],
  ])('a start that fails with "%s" removes the tail to go on: %s', async (message, ok) => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 10)
    await opened.store.compact(9)
    await opened.store.close()
    const hasTail = async () => (await segmentsIn(directory)).includes('segment-000001.old')
    const openLevel: typeof REAL_FILES.openLevel = async (...given) =>
      (await hasTail())
        ? { ok: false, error: 'unwritable', message }
        : REAL_FILES.openLevel(...given)
    const again = await openRaftLogStore(directory, {
      ...quietOptions(),
      files: { ...REAL_FILES, openLevel },
    })
    expect([again.ok, await hasTail()]).toEqual([ok, !ok])
    if (again.ok) await again.store.close()
  })

  test('appends continue after a restart, even if the newest segment is empty', async () => {
    const directory = await newDirectory()
    for (let from = 1; from <= 26; from += 5) {
      const watched = new WatchedFiles({ logSegmentBytes })
      const opened = await openSmall(directory, watched)
      expect(opened.recovered.entries).toHaveLength(from - 1)
      await append(opened, watched, from, from + 4)
      await opened.store.close()
    }
    expectEntries(await reopened(directory), 1, 30)
    // A start appends to the prepared segment and leaves the previous one unchanged.
    expect((await segmentsIn(directory)).length).toBeLessThanOrEqual(7)
    for (let start = 0; start < 5; start++) await reopened(directory)
    expect((await segmentsIn(directory)).length).toBeLessThanOrEqual(7)
  })

  test('segments that a crash left half created or half removed are ignored', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 10)
    await opened.store.compact(9)
    await opened.store.close()
    for (const name of ['segment-000004.new', 'segment-000001.old']) {
      await mkdir(join(directory, name), { recursive: true })
      await writeFile(join(directory, name, 'MANIFEST-000001'), 'half')
    }
    expectEntries(await reopened(directory), 10, 10)
    expect(await segmentsIn(directory)).toEqual(['segment-000002'])
  })

  test('a segment is removed again if a crash undid its removal', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 20)
    const before = await imageOf(join(directory, 'segment-000001'))
    await opened.store.compact(18)
    await opened.store.close()
    await restoreImage(join(directory, 'segment-000001'), before)
    expectEntries(await reopened(directory), 19, 20)
    expect(await segmentsIn(directory)).toEqual(['segment-000003', 'segment-000004'])
  })

  test('losing any one segment causes an error', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 20)
    await opened.store.close()
    const kept = `${directory}.kept`
    await cp(directory, kept, { recursive: true })
    for (const name of ['segment-000001', 'segment-000002', 'segment-000003']) {
      await rm(directory, { recursive: true })
      await cp(kept, directory, { recursive: true })
      await rm(join(directory, name), { recursive: true })
      const found = await reopened(directory)
      expect(found.ok ? name : found.message).toMatch(/are missing|had been acknowledged/)
    }
  })

  test('losing all segments and the marker causes an error', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 20)
    await opened.store.compact(18)
    await opened.store.close()
    for (const name of [...(await segmentsIn(directory)), 'durable-mark']) {
      await rm(join(directory, name), { recursive: true })
    }
    for (let start = 0; start < 2; start++) {
      const found = await reopened(directory)
      expect(found).toMatchObject({ ok: false, error: 'corrupt' })
      expect(found.ok ? '' : found.message).toMatch(/all group commits after index 18 are missing;/)
    }
  })

  test('startup opens one segment at a time', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 30)
    await opened.store.close()
    const open = new Set<string>()
    let most = 0
    const counted = new WatchedFiles({
      logSegmentBytes,
      openLevel: async (path, options) => {
        const level = await REAL_FILES.openLevel(path, options)
        if (!level.ok || path === directory) return level
        most = Math.max(most, open.add(path).size)
        level.db.on('closed', () => open.delete(path))
        return level
      },
    })
    const again = await openSmall(directory, counted)
    expect(most).toBe(1)
    // LevelDB is not involved from here on.
    expect(open.size).toBe(0)
    await again.store.close()
  })

  test('a segment that is slow to prepare does not block appends', async () => {
    const directory = await newDirectory()
    const { watched, begun, go } = slowToPrepare()
    const opened = await openSmall(directory, watched)
    for (const entry of entriesFrom(1, 12, 1, ENTRY_BYTES)) {
      await opened.store.append({ entries: [entry] })
      if (entry.index === 4) await begun
    }
    expect(await blocksIn(join(directory, 'segment-000001'))).toBe(12)
    go()
    await append(opened, watched, 13, 14)
    expect(await blocksIn(join(directory, 'segment-000001'))).toBeLessThanOrEqual(13)
    expect(await blocksIn(join(directory, 'segment-000002'))).toBeGreaterThan(0)
    await opened.store.close()
    expectEntries(await reopened(directory), 1, 14)
  })

  test.each([undefined, false, true])(
    'segments are synced unless unsafeNoFsync is set (%s)',
    async (unsafeNoFsync) => {
      const asked: boolean[] = []
      const watched = new WatchedFiles({
        logSegmentBytes,
        openAppender: (path, isSynced, writer) => {
          asked.push(isSynced)
          return REAL_FILES.openAppender(path, isSynced, writer)
        },
      })
      const options = { ...quietOptions(), files: watched.files }
      const opened = await openRaftLogStore(await newDirectory(), {
        ...options,
        ...(unsafeNoFsync !== undefined && { unsafeNoFsync }),
      })
      if (!opened.ok) throw new Error(opened.message)
      await append(opened, watched, 1, BLOCKS)
      await opened.store.close()
      expect(asked).toEqual([unsafeNoFsync !== true, unsafeNoFsync !== true])
    },
  )

  test('the log can be closed while a segment is being prepared', async () => {
    const directory = await newDirectory()
    const { watched, begun, go } = slowToPrepare()
    const { store } = await openSmall(directory, watched)
    await store.append({ entries: entriesFrom(1, 4, 1, ENTRY_BYTES) })
    await begun
    const closed = store.close()
    go()
    await closed
    expectEntries(await reopened(directory), 1, 4)
  })

  test.each([
    ['preparing a segment of', 'syncTree', 'segment-000002.new'],
    ['preparing a segment of', 'move', 'segment-000002'],
    ['compacting', 'move', 'segment-000001.old'],
    ['compacting', 'remove', 'segment-000001.old'],
  ] as const)('the process stops if %s the log fails', async (doing, call, path) => {
    const directory = await newDirectory()
    const real: (...given: [string, string & number]) => Promise<void> = REAL_FILES[call]
    const watched = new WatchedFiles({
      logSegmentBytes,
      [call]: (...given: [string, string & number]) =>
        given.some((one) => one === join(directory, path))
          ? Promise.reject(new Error('EIO'))
          : real(...given),
    })
    const ends: string[] = []
    const ended = deferred()
    const options = quietOptions((error) => {
      ends.push(error.message)
      ended.resolve()
    })
    const opened = await openRaftLogStore(directory, { ...options, files: watched.files })
    if (!opened.ok) throw new Error(opened.message)
    let acknowledged = 0
    for (let index = 1; index <= 12 && ends.length === 0; index++) {
      await opened.store.append({ entries: entriesFrom(index, 1, 1, ENTRY_BYTES) })
      acknowledged = index
      if (index === 10)
        await Promise.race([
          opened.store.compact(9).then(() => opened.store.dropTail(9)),
          ended.promise,
        ])
      await watched.idle()
    }
    expect(ends).toEqual([`${doing} the raft log in ${directory} failed: EIO`])
    await opened.store.close()
    const found = await reopened(directory)
    expectEntries(found, acknowledged >= 10 ? 10 : 1, acknowledged)
  })

  test('the process stops if a full segment cannot be closed', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({
      logSegmentBytes,
      openAppender: async (path, isSynced, writer) => {
        const appender = await REAL_FILES.openAppender(path, isSynced, writer)
        const isFirst = path.endsWith('segment-000001')
        const close = async (): Promise<void> => {
          await appender.close()
          if (isFirst) throw new Error('EIO')
        }
        return { put: appender.put.bind(appender), close }
      },
    })
    const ended = deferred<Error>()
    const options = quietOptions(ended.resolve)
    const opened = await openRaftLogStore(directory, { ...options, files: watched.files })
    if (!opened.ok) throw new Error(opened.message)
    await append(opened, watched, 1, BLOCKS)
    void opened.store.append({ entries: entriesFrom(BLOCKS + 1, 1, 1, ENTRY_BYTES) })
    const { message } = await ended.promise
    expect(message).toBe(`closing a segment of the raft log in ${directory} failed: EIO`)
    await opened.store.close()
    expect((await reopened(directory)).ok).toBe(true)
  })
})

describe('the log file of a segment', () => {
  test('the file is preallocated, and its contents are read back', async () => {
    const directory = await newDirectory()
    const { store } = await mustOpenLog(directory)
    await store.append({ entries: entriesFrom(1, 3) })
    const file = await logFileIn(join(directory, 'segment-000001'))
    expect(file.length).toBe(24 * MIB)
    const killed = await imageOf(directory)
    await store.close()
    const name = [...killed.keys()].find((path) => /segment-000001.*\.log$/.test(path))!
    await restoreImage(directory, killed, { [name]: file })
    const again = await mustOpenLog(directory)
    expect(plain(again.recovered.entries)).toEqual(plain(entriesFrom(1, 3)))
    await again.store.close()
  })

  test('the file of a prepared segment is preallocated too', async () => {
    const directory = await newDirectory()
    const watched = new WatchedFiles({ logSegmentBytes })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 4)
    const file = await logFileIn(join(directory, 'segment-000002'))
    expect(file.length).toBe(logSegmentBytes * 1.5)
    await opened.store.close()
  })

  test('a full segment of the smallest entries fits into the preallocated file', async () => {
    const directory = await newDirectory()
    let preallocated = 0
    const watched = new WatchedFiles({
      logSegmentBytes,
      extendLogFile: async (_path, bytes) => void (preallocated = bytes),
    })
    const { store } = await openSmall(directory, watched)
    for (let index = 1; index <= 120; index++) {
      await store.append({ entries: entriesFrom(index, 1, 1, 10) })
      await watched.idle()
    }
    await store.close()
    expect((await logFileIn(join(directory, 'segment-000002'))).length).toBeGreaterThan(0)
    const { length } = await logFileIn(join(directory, 'segment-000001'))
    expect(length).toBeLessThanOrEqual(preallocated)
  })

  test.each([true, false])('the log reports whether writes are direct (%s)', async (isDirect) => {
    const watched = new WatchedFiles({
      logSegmentBytes,
      openAppender: async () => ({
        isDirect,
        put: async () => undefined,
        close: async () => undefined,
      }),
    })
    const options = quietOptions()
    const opened = await openRaftLogStore(await newDirectory(), {
      ...options,
      files: watched.files,
    })
    if (!opened.ok) throw new Error(opened.message)
    expect(opened.store.isDirect).toBe(isDirect)
    await opened.store.close()
  })

  test('the file still works if the file system refuses to preallocate it', async () => {
    const directory = await newDirectory()
    const refuse = (): Promise<void> => Promise.reject(new Error('EFBIG'))
    const watched = new WatchedFiles({ logSegmentBytes, extendLogFile: refuse })
    const opened = await openSmall(directory, watched)
    await append(opened, watched, 1, 3)
    await opened.store.close()
    expect(opened.logger.warnings).toEqual(['cannot extend the log file'])
    expectEntries(await reopened(directory), 1, 3)
  })

  test('a file that is already longer is left alone', async () => {
    const directory = await newDirectory()
    const { store } = await mustOpenLog(directory)
    const segment = join(directory, 'segment-000001')
    await REAL_FILES.extendLogFile(segment, MIB)
    expect((await logFileIn(segment)).length).toBe(24 * MIB)
    await store.close()
  })
})
