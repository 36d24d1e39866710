/**
 * A damaged state store either opens with a checkpoint and every record written before it, or fails
 * with a clear message. It never returns a changed record.
 */

import { join } from 'node:path'

import { ClassicLevel } from 'classic-level'
import { describe, expect, test } from 'vitest'

import {
  decodeCheckpointCopy,
  encodeCheckpointCopy,
} from '../../../src/storage/state/checkpoint-record.ts'
import type { StateStore } from '../../../src/storage/ports.ts'
import { openStateStore } from '../../../src/storage/state/state-store.ts'
import {
  bytes,
  DAMAGE_ADVICE,
  temporaryDirectory,
  flipped,
  imageOf,
  mustOpenState,
  quietOptions,
  restoreImage,
} from '../../support/storage/storage.ts'
import type { Image } from '../../support/storage/storage.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const CUT_STEP = TEST_FACTOR > 1 ? 3 : 23
/** An odd number, so every bit position in a byte is covered. */
const BIT_STEP = TEST_FACTOR > 1 ? 13 : 101

const RECORDS: Readonly<Record<string, readonly number[]>> = {
  one: [0, 10],
  two: [10, 20],
  later: [20, 25],
}

function put(store: StateStore, [from = 0, to = 0]: readonly number[] = []): void {
  for (let i = from; i < to; i++) store.put(bytes(`key ${i}`), bytes(`value of key ${i}`))
}

/** Two checkpoints with records before each and some after, as a killed process leaves them. */
async function writtenState(): Promise<{ readonly directory: string; readonly image: Image }> {
  const directory = join(await temporaryDirectory(), 'state')
  const { store } = await mustOpenState(directory)
  put(store, RECORDS['one'])
  await store.saveCheckpoint(bytes('one'))
  put(store, RECORDS['two'])
  await store.saveCheckpoint(bytes('two'))
  put(store, RECORDS['later'])
  await store.flush()
  const image = await imageOf(directory)
  await store.close()
  return { directory, image }
}

/** Opens and verifies the store. Returns the checkpoint's name, or 'refused'. */
async function openAndCheck(directory: string, where: string): Promise<string> {
  const opened = await openStateStore(directory, quietOptions())
  if (!opened.ok) {
    expect(opened.message, where).toMatch(/^data in \S+ is corrupt: \S.+/)
    expect(opened.message, where).toMatch(DAMAGE_ADVICE)
    return 'refused'
  }
  const found = new Set<string>()
  for await (const batch of opened.store.readAll()) {
    for (const { key, value } of batch) {
      expect(Buffer.from(value).toString(), where).toBe(`value of ${Buffer.from(key).toString()}`)
      found.add(Buffer.from(key).toString())
    }
  }
  await opened.store.close()
  const name = opened.checkpoint === undefined ? 'none' : Buffer.from(opened.checkpoint).toString()
  const needed = name === 'none' ? 0 : (RECORDS[name]?.[1] ?? Infinity)
  for (let i = 0; i < needed; i++) expect(found.has(`key ${i}`), `${where} key ${i}`).toBe(true)
  return name
}

describe('a damaged state store', () => {
  test('keeps its last checkpoint and all its records if a log file is cut anywhere', async () => {
    const { directory, image } = await writtenState()
    const names = new Set<string>()
    for (const [name, content] of image) {
      if (!name.endsWith('.log')) continue
      for (let length = 0; length <= content.length; length += CUT_STEP) {
        await restoreImage(directory, image, { [name]: content.subarray(0, length) })
        names.add(await openAndCheck(directory, `${name} cut at ${length}`))
      }
    }
    // Neither the records of "two" nor its copies are in a log file by now.
    expect([...names]).toEqual(['two'])
  })

  test('every record of a checkpoint is in a table before the checkpoint is written', async () => {
    const directory = join(await temporaryDirectory(), 'state')
    const { store } = await mustOpenState(directory)
    put(store, [0, 10])
    await store.saveCheckpoint(bytes('one'))
    const image = await imageOf(directory)
    await store.close()
    for (const [name, content] of image) {
      if (name.endsWith('.log')) expect(content.includes('value of key')).toBe(false)
      const isOfRecords = name.endsWith('.ldb') && !name.startsWith('checkpoint')
      if (isOfRecords) expect(content.includes('value of key 9')).toBe(true)
    }
    expect([...image.keys()].some((name) => name.endsWith('.ldb'))).toBe(true)
  })

  test('opens intact, opens older or is refused if one bit is flipped in any file', async () => {
    const { directory, image } = await writtenState()
    const counts: Record<string, number> = {}
    for (const [name, content] of image) {
      for (let bit = 0; bit < content.length * 8; bit += BIT_STEP) {
        await restoreImage(directory, image, { [name]: flipped(content, bit) })
        const outcome = await openAndCheck(directory, `${name} bit ${bit}`)
        counts[outcome] = (counts[outcome] ?? 0) + 1
      }
    }
    expect(Object.keys(counts).sort()).toEqual(expect.arrayContaining(['refused', 'two']))
    expect(counts['none']).toBeUndefined()
  })

  test.each([0, 1])('repairs checkpoint copy %i from the other', async (position) => {
    const { directory } = await writtenState()
    await damageCopies(directory, [position])
    const options = quietOptions()
    const opened = await openStateStore(directory, options)
    if (!opened.ok) throw new Error(opened.message)
    expect(Buffer.from(opened.checkpoint ?? bytes('none')).toString()).toBe('two')
    expect(options.logger.warnings).toEqual(['repaired one copy of the checkpoint from the other'])
    await opened.store.close()
    await damageCopies(directory, [1 - position])
    expect(await openAndCheck(directory, 'the repaired copy')).toBe('two')
  })

  test('the store is refused when both copies of the checkpoint are damaged', async () => {
    const { directory } = await writtenState()
    await damageCopies(directory, [0, 1])
    const opened = await openStateStore(directory, quietOptions())
    expect(opened).toMatchObject({ ok: false, error: 'corrupt' })
    expect(opened.ok ? '' : opened.message).toContain('both copies of its checkpoint are damaged')
  })

  test('reports a record whose checksum does not match, from get and from scan', async () => {
    const { directory } = await writtenState()
    await rawPut(directory, Buffer.from('\x02key 3'), Buffer.from('value of key 3...'))
    for (const read of ['get', 'scan']) {
      const fatal: string[] = []
      const opened = await openStateStore(
        directory,
        quietOptions((error) => void fatal.push(error.message)),
      )
      if (!opened.ok) throw new Error(opened.message)
      const { store } = opened
      if (read === 'get') expect(() => store.get(bytes('key 3'))).toThrow('is corrupt')
      else await expect(drain(store)).rejects.toThrow('is corrupt')
      expect(fatal).toEqual([expect.stringMatching(DAMAGE_ADVICE)])
      expect(fatal[0]).toContain(`${directory} is corrupt: the checksum of record 6b65792033`)
      await store.close()
    }
  })
})

async function drain(store: StateStore): Promise<void> {
  const batches = store.scan(bytes(''), bytes('\xff'))
  for await (const batch of batches) expect(batch.length).toBeGreaterThan(0)
}

async function rawPut(directory: string, key: Buffer, value: Buffer): Promise<void> {
  const db = new ClassicLevel<Buffer, Buffer>(directory, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
  })
  await db.put(key, value)
  await db.close()
}

async function damageCopies(directory: string, positions: readonly number[]): Promise<void> {
  for (const position of positions) {
    const good = encodeCheckpointCopy({ sequence: 2, checkpoint: bytes('two') })
    await rawPut(join(directory, 'checkpoint'), Buffer.from([position + 1]), flipped(good, 170))
  }
}

test('a checkpoint record with any bit flipped or any length cut is recognized', () => {
  const good = encodeCheckpointCopy({ sequence: 7, checkpoint: bytes('checkpoint') })
  expect(decodeCheckpointCopy(good)).toMatchObject({ sequence: 7 })
  for (let bit = 0; bit < good.length * 8; bit++) {
    expect(decodeCheckpointCopy(flipped(good, bit)), `bit ${bit}`).toBeUndefined()
  }
  for (let length = 0; length < good.length; length++) {
    expect(decodeCheckpointCopy(good.subarray(0, length)), `length ${length}`).toBeUndefined()
  }
})
