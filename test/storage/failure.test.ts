import { describe, expect, test } from 'vitest'
import {
  corrupt,
  DamageError,
  explainFailure,
  explainOpenFailure,
} from '../../src/storage/failure.ts'
import { DAMAGE_ADVICE } from '../support/storage/storage.ts'

function failed(code: string, message: string): Error {
  if (code === 'damage') return new DamageError(message)
  return Object.assign(new Error(message), { code })
}

describe('a system error is named, and never reported as damage', () => {
  test.each([
    ['EIO', 'EIO: i/o error, read', 'is on a failing disk: '],
    ['LEVEL_IO_ERROR', 'IO error: /d/000005.log: Input/output error', 'is on a failing disk: '],
    ['EXDEV', 'EXDEV: cross-device link not permitted, rename', 'cannot rename directories: '],
    ['LEVEL_LOCKED', 'IO error: lock /d/LOCK: No locks available', 'does not support locks: '],
    ['ENOSPC', 'ENOSPC: no space left on device, write', 'is not writable: '],
    ['LEVEL_IO_ERROR', 'IO error: /d/LOCK: Permission denied', 'is not writable: '],
    [
      'ERR_ACCESS_DENIED',
      'fsync API is disabled when Permission Model is enabled.',
      '--permission forbids: ',
    ],
    ['', 'Array buffer allocation failed', 'is not writable: '],
    ['ESTALE', 'ESTALE: stale file handle, open', 'is not writable: '],
  ])('explains %s "%s"', (code, message, expected) => {
    const failure = explainOpenFailure('/d', failed(code, message))
    expect(failure.error).toBe('unwritable')
    expect(failure.message).toContain(expected + message)
  })
})

test.each([
  ['LEVEL_LOCKED', 'IO error: lock /d/LOCK: Resource temporarily unavailable', 'in-use'],
  ['LEVEL_LOCKED', 'IO error: lock /d/LOCK: already held by process', 'in-use'],
  ['LEVEL_CORRUPTION', 'Corruption: bad block', 'corrupt'],
  ['LEVEL_IO_ERROR', 'IO error: /d/000007.ldb: No such file or directory', 'corrupt'],
  ['ENOENT', 'ENOENT: no such file or directory, open', 'corrupt'],
])('classifies %s "%s" as %s', (code, message, error) => {
  expect(explainOpenFailure('/d', failed(code, message))).toMatchObject({ ok: false, error })
})

test.each([
  ['reading', 'LEVEL_CORRUPTION', 'Corruption: bad entry in block', true],
  ['reading', 'LEVEL_IO_ERROR', 'IO error: /d/000007.ldb: No such file or directory', true],
  ['reading', 'damage', 'table 000007.ldb has 3 bytes instead of 4096', true],
  ['writing to', 'LEVEL_CORRUPTION', 'Corruption: bad block contents', true],
  ['reading', 'LEVEL_IO_ERROR', 'IO error: /d/000007.ldb: Too many open files', false],
  ['reading', 'EMFILE', 'EMFILE: too many open files', false],
  ['reading', '', 'Array buffer allocation failed', false],
  ['writing to', 'ENOSPC', 'ENOSPC: no space left on device, write', false],
])('advises on damage only: %s fails with %s "%s"', (doing, code, reason, isDamage) => {
  const message = explainFailure(`${doing} the store`, '/d', failed(code, reason))
  expect(message).toContain(`${doing} the store in /d failed: ${reason}`)
  expect(DAMAGE_ADVICE.test(message)).toBe(isDamage)
})

test('damage is reported as damage, whatever its description says', () => {
  const found = corrupt('/d', 'group commit 7 cannot be read: its checksum does not match')
  expect(found).toMatchObject({ error: 'corrupt', message: expect.stringMatching(DAMAGE_ADVICE) })
})
