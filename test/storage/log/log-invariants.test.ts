/** The log's parts stop on a caller's bug, before it can cost an acknowledged write. */

import { expect, test } from 'vitest'

import { AssertionError } from '../../../src/base/assert.ts'
import { EMPTY_HARD_STATE } from '../../../src/raft/types.ts'
import { REAL_FILES } from '../../../src/storage/files.ts'
import { PageWriter } from '../../../src/storage/leveldb/page-writer.ts'
import { FIRST_ANCHOR, type StoredBlock } from '../../../src/storage/log/log-block.ts'
import { LogIndex } from '../../../src/storage/log/log-index.ts'
import { LogReplay } from '../../../src/storage/log/log-replay.ts'
import { LogSegment } from '../../../src/storage/log/log-segment.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'

function block(sequence: number, previousChecksum = 0): StoredBlock {
  const entries = [{ index: sequence, term: 1, type: 'EntryNormal', data: Buffer.of() } as const]
  const hardState = EMPTY_HARD_STATE
  return { sequence, previousChecksum, compacted: 0, reset: false, hardState, entries }
}

test('the replay refuses a block that does not continue the chain', () => {
  const replay = new LogReplay(FIRST_ANCHOR)
  replay.add(block(1), 7)
  expect(() => replay.add(block(3, 7), 8)).toThrow(AssertionError)
  expect(() => replay.add(block(2, 6), 8)).toThrow(AssertionError)
})

test('the index refuses a block that is not newer than its last', () => {
  const index = new LogIndex()
  const segment = new LogSegment(REAL_FILES, 1, 'unused')
  index.add(block(2), segment, 'appended', 0, 100)
  expect(() => index.add(block(2), segment, 'appended', 100, 200)).toThrow(AssertionError)
})

test('LevelDB and the appender never share a segment, whose blocks ascend', async () => {
  const segment = new LogSegment(REAL_FILES, 1, await temporaryDirectory())
  const writer = new PageWriter()
  await segment.open()
  await expect(segment.startAppending(false, writer)).rejects.toThrow(AssertionError)
  await segment.close()
  await segment.startAppending(false, writer)
  await expect(segment.open()).rejects.toThrow(AssertionError)
  await segment.append(1, Buffer.from('a'), {})
  expect(() => segment.append(1, Buffer.from('b'), {})).toThrow(AssertionError)
  await segment.close()
  writer.close()
})
