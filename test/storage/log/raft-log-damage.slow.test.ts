/**
 * Whatever is flipped or cut on disk, the log either opens with every acknowledged entry or fails
 * with a clear message. It never opens with a hole.
 */

import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { describe, expect, test } from 'vitest'

import { openRaftLogStore } from '../../../src/storage/log/raft-log-store.ts'
import type { OpenedRaftLog } from '../../../src/storage/log/raft-log-store.ts'
import {
  DAMAGE_ADVICE,
  entriesFrom,
  temporaryDirectory,
  flipped,
  imageOf,
  mustOpenLog,
  plain,
  quietOptions,
  restoreImage,
} from '../../support/storage/storage.ts'
import { cutLog, ZEROS_BEHIND } from '../../support/storage/level-log.ts'
import type { Image } from '../../support/storage/storage.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const BLOCKS = 8
const ENTRIES_PER_BLOCK = 2
const MARKER = 'durable-mark'
/** The distance between flipped bits. It is odd, so every bit position in a byte is covered. */
const BIT_STEP = TEST_FACTOR > 1 ? 31 : 201
/** The distance between cuts: also odd, and shorter than any record. */
const CUT_STEP = TEST_FACTOR > 1 ? 1 : 37

interface Written {
  readonly directory: string
  /** The files after all blocks. */
  readonly image: Image
  /** The marker after each block. */
  readonly markers: readonly Buffer[]
}

/** A log of BLOCKS acknowledged group commits, as a killed process leaves it. */
async function writtenLog(): Promise<Written> {
  const directory = join(await temporaryDirectory(), 'log')
  const { store } = await mustOpenLog(directory)
  const markers: Buffer[] = []
  for (let block = 0; block < BLOCKS; block++) {
    await store.append({
      entries: entriesFrom(1 + block * ENTRIES_PER_BLOCK, ENTRIES_PER_BLOCK, 1, 40),
      hardState: { term: 1, vote: '8e9e05c52164694d', commit: block },
    })
    markers.push(await markerWithSequence(directory, block + 1))
  }
  const image = await imageOf(directory)
  await store.close()
  return { directory, image, markers }
}

async function markerWithSequence(directory: string, sequence: number): Promise<Buffer> {
  const marker = (await imageOf(directory)).get(MARKER)!
  expect(marker.readUInt32BE(12)).toBe(sequence)
  return marker
}

const ALL = plain(entriesFrom(1, BLOCKS * ENTRIES_PER_BLOCK, 1, 40))

/** The log file of the segment that has the blocks, or of the anchor's database. */
function logFileOf(image: Image, part: 'segment' | 'anchor' = 'segment'): [string, Buffer] {
  const found = [...image].filter(
    ([name, content]) =>
      name.endsWith('.log') &&
      content.length > 0 &&
      name.startsWith('segment-') === (part === 'segment'),
  )
  const file = found[0]
  if (file === undefined || found.length > 1) throw new Error('one log file expected')
  return file
}

async function openAndClose(directory: string): Promise<OpenedRaftLog> {
  const opened = await openRaftLogStore(directory, quietOptions())
  if (opened.ok) await opened.store.close()
  return opened
}

/** Expects either a complete log or a clear refusal, and returns which it was. */
function expectWholeOrRefused(opened: OpenedRaftLog, where: string): 'whole' | 'refused' {
  if (opened.ok) {
    expect(plain(opened.recovered.entries), where).toEqual(ALL)
    expect(opened.recovered.hardState.commit, where).toBe(BLOCKS - 1)
    return 'whole'
  }
  expect(opened.error, where).toBe('corrupt')
  expect(opened.message, where).toMatch(/^data in \S+ is corrupt: \S.+/)
  expect(opened.message, where).toMatch(DAMAGE_ADVICE)
  return 'refused'
}

describe.each([0, ZEROS_BEHIND])('a log cut anywhere and followed by %i zeros', (zerosBehind) => {
  test('the log is refused if acknowledged blocks are gone, and otherwise opens without its torn tail', async () => {
    const { directory, image, markers } = await writtenLog()
    const [name, content] = logFileOf(image)
    const counts = new Set<number>()
    for (const length of cuts(0, content.length)) {
      // After a power loss the marker may lag: try one that saw all blocks and one that saw four.
      const seen = length % 2 === 0 ? BLOCKS : 4
      const marker = markers[seen - 1] ?? Buffer.alloc(0)
      await restoreImage(directory, image, {
        [name]: cutLog(content, length, zerosBehind),
        [MARKER]: marker,
      })
      const opened = await openAndClose(directory)
      if (opened.ok) {
        const count = opened.recovered.entries.length / ENTRIES_PER_BLOCK
        expect(count).toBeGreaterThanOrEqual(seen)
        expect(plain(opened.recovered.entries)).toEqual(ALL.slice(0, count * ENTRIES_PER_BLOCK))
        counts.add(count)
      } else {
        expect(opened.message).toMatch(/had been acknowledged;/)
        counts.add(-1)
      }
    }
    expect([...counts].sort((a, b) => a - b)).toEqual([-1, 4, 5, 6, 7, 8])
  })

  test('the log opens with a warning and a valid prefix if the marker is also lost', async () => {
    const { directory, image } = await writtenLog()
    const [name, content] = logFileOf(image)
    const cut = cutLog(content, content.length - 10, zerosBehind)
    for (const marker of [undefined, Buffer.from('garbage')]) {
      await restoreImage(directory, image, { [name]: cut })
      if (marker === undefined) await rm(join(directory, MARKER))
      else await writeFile(join(directory, MARKER), marker)
      const options = quietOptions()
      const opened = await openRaftLogStore(directory, options)
      if (!opened.ok) throw new Error(opened.message)
      await opened.store.close()
      expect(plain(opened.recovered.entries)).toEqual(ALL.slice(0, -ENTRIES_PER_BLOCK))
      expect(options.logger.warnings).toEqual(['raft log has no durable mark'])
    }
  })
})

describe('a compaction cut short by a crash', () => {
  test.each([0, ZEROS_BEHIND])(
    'leaves the old or the new log, wherever it is cut, followed by %i zeros',
    async (zerosBehind) => {
      const { directory, image } = await writtenLog()
      await restoreImage(directory, image)
      const { store } = await mustOpenLog(directory)
      await store.append({ entries: entriesFrom(17, 2) })
      await store.compact(7)
      await store.compact(12)
      const compacted = await imageOf(directory)
      await store.close()
      const [name, content] = logFileOf(compacted, 'anchor')
      const seen = new Set<number>()
      for (const length of cuts(0, content.length)) {
        await restoreImage(directory, compacted, { [name]: cutLog(content, length, zerosBehind) })
        const opened = await openAndClose(directory)
        if (!opened.ok) throw new Error(opened.message)
        const { entries, compacted: index } = opened.recovered
        expect(entries.map((entry) => entry.index)).toEqual(range(index + 1, 18))
        seen.add(index)
      }
      expect([...seen]).toEqual([0, 7, 12])
    },
  )
})

describe('a reset cut short by a crash', () => {
  test.each([
    [5, 0],
    [16, ZEROS_BEHIND],
    [400, 0],
  ])(
    'to index %i leaves the old or the new log, wherever it is cut, followed by %i zeros',
    async (at, zerosBehind) => {
      const { directory, image } = await writtenLog()
      await restoreImage(directory, image)
      const { store } = await mustOpenLog(directory)
      const hardState = { term: 7, vote: '', commit: 3 }
      await store.append({ entries: [], hardState })
      const before = await markerWithSequence(directory, BLOCKS + 1)
      const [, { length: appended }] = logFileOf(await imageOf(directory))
      await store.reset(at)
      await store.append({ entries: entriesFrom(at + 1, 2, 7) })
      await markerWithSequence(directory, BLOCKS + 3)
      const whole = await imageOf(directory)
      await store.close()
      const [name, content] = logFileOf(whole)
      // The anchor moves only after the reset is durable, so a crash that cut the reset came first.
      const [anchor] = logFileOf(whole, 'anchor')
      const seen = new Set<string>()
      for (const length of cuts(appended, content.length)) {
        const changed = {
          [name]: cutLog(content, length, zerosBehind),
          [anchor]: Buffer.alloc(0),
          [MARKER]: before,
        }
        await restoreImage(directory, whole, changed)
        const opened = await openAndClose(directory)
        if (!opened.ok) throw new Error(opened.message)
        const { entries, compacted, hardState: found } = opened.recovered
        expect(found).toEqual(hardState)
        if (compacted === 0) expect(plain(entries)).toEqual(ALL)
        else if (entries.length > 0) {
          expect(plain(entries)).toEqual(plain(entriesFrom(at + 1, 2, 7)))
        }
        seen.add(`${compacted}+${entries.length}`)
      }
      expect([...seen]).toEqual([`0+${ALL.length}`, `${at}+0`, `${at}+2`])
    },
  )
})

/** Lengths from `first` to `last`, inclusive. */
function cuts(first: number, last: number): number[] {
  const lengths = range(first, last).filter((length) => (length - first) % CUT_STEP === 0)
  return lengths.at(-1) === last ? lengths : [...lengths, last]
}

function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i)
}

describe('one flipped bit', () => {
  test.each([0, ZEROS_BEHIND])(
    'never causes a hole if it is in the log file, followed by %i zeros',
    async (zerosBehind) => {
      const { directory, image } = await writtenLog()
      const [name, content] = logFileOf(image)
      const outcomes = { whole: 0, refused: 0 }
      for (let bit = 0; bit < content.length * 8; bit += BIT_STEP) {
        const changed = cutLog(flipped(content, bit), content.length, zerosBehind)
        await restoreImage(directory, image, { [name]: changed })
        outcomes[expectWholeOrRefused(await openAndClose(directory), `${name} bit ${bit}`)]++
      }
      expect(outcomes.whole).toBe(0)
      expect(outcomes.refused).toBeGreaterThan(20)
    },
  )

  test('never causes a hole in any file, including tables', async () => {
    const { directory, image: log } = await writtenLog()
    await restoreImage(directory, log)
    await openAndClose(directory)
    const image = await imageOf(directory)
    expect([...image.keys()].some((name) => name.endsWith('.ldb'))).toBe(true)
    const outcomes = { whole: 0, refused: 0 }
    for (const [name, content] of image) {
      for (let bit = 0; bit < content.length * 8; bit += BIT_STEP) {
        await restoreImage(directory, image, { [name]: flipped(content, bit) })
        outcomes[expectWholeOrRefused(await openAndClose(directory), `${name} bit ${bit}`)]++
      }
    }
    expect(outcomes.refused).toBeGreaterThan(20)
    expect(outcomes.whole).toBeGreaterThan(2)
  })
})

describe('a log with lost files', () => {
  test('the log is refused if any file other than the marker is missing', async () => {
    const { directory, image: log } = await writtenLog()
    await restoreImage(directory, log)
    await openAndClose(directory)
    const image = await imageOf(directory)
    for (const name of image.keys()) {
      await restoreImage(directory, image)
      await rm(join(directory, name))
      const outcome = expectWholeOrRefused(await openAndClose(directory), name)
      expect([name, outcome]).toEqual([name, name === MARKER ? 'whole' : 'refused'])
    }
  })

  test('the log is refused while a file is unreadable, and is complete afterwards', async () => {
    const { directory, image } = await writtenLog()
    await restoreImage(directory, image)
    const path = join(directory, logFileOf(image)[0])
    const aside = join(directory, '..', 'aside')
    await rename(path, aside)
    // Makes the file unreadable in a way that also applies to root.
    await mkdir(path)
    const opened = await openAndClose(directory)
    expect(opened.ok ? '' : opened.message).toMatch(/EISDIR/)
    await rm(path, { recursive: true })
    await rename(aside, path)
    expect(expectWholeOrRefused(await openAndClose(directory), 'put back')).toBe('whole')
  })

  test('a log restored from an older copy is refused', async () => {
    const { directory, image, markers } = await writtenLog()
    const { store } = await mustOpenLog(join(directory, '..', 'other'))
    for (let block = 0; block < BLOCKS; block++) {
      await store.append({ entries: entriesFrom(1 + block, 1, 9) })
    }
    const other = await imageOf(join(directory, '..', 'other'))
    await store.close()
    await restoreImage(directory, other, { [MARKER]: markers.at(-1) ?? Buffer.alloc(0) })
    const opened = await openAndClose(directory)
    expect(opened.ok ? '' : opened.message).toMatch(/is not the one that was written;/)
    expect(image.size).toBeGreaterThan(0)
  })
})
