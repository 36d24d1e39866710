/** Why a store cannot be opened, as one sentence for the operator. */

import { withDamageAdvice } from '../base/damage.ts'
import { reasonOf } from '../base/reason.ts'

/**
 * Why a store did not open. `message` is one sentence for the operator.
 * in-use: another process holds it. corrupt: acknowledged bytes are missing or changed.
 * unwritable: the system refuses what is asked of the disk: permissions, no space, a disk that fails.
 * foreign: it belongs to another program.
 */
export interface StorageFailure {
  readonly ok: false
  readonly error: 'in-use' | 'corrupt' | 'unwritable' | 'foreign'
  readonly message: string
}

export function inUse(directory: string): StorageFailure {
  const message = `data directory ${directory} is in use by another process`
  return { ok: false, error: 'in-use', message }
}

/** The system refused to read a file, which may well be intact. */
const READ_REFUSED = /\b(EACCES|EPERM|EMFILE|ENFILE|ENOMEM): /

/** Reports damage and the way out. A refused read is not damage: nobody should drop data over it. */
export function corrupt(directory: string, where: string): StorageFailure {
  if (READ_REFUSED.test(where)) return unwritable(directory, where)
  const message = withDamageAdvice(`data in ${directory} is corrupt: ${where}`)
  return { ok: false, error: 'corrupt', message }
}

/** What the system's errors mean for a data directory, as Node and as LevelDB spell them. */
const SYSTEM_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/EEXIST|ENOTDIR|Not a directory/, 'is a file, or lies below one'],
  [/ENOLCK|No locks available/, 'is on a file system that gives no locks'],
  [/EXDEV|cross-device link/, 'is on a file system that does not rename directories'],
  [/EIO|EUCLEAN|Input\/output error|needs cleaning/, 'is on a disk that fails'],
  [/EMFILE|ENFILE|Too many open files/, 'needs more open files than the system allows'],
]

export function unwritable(directory: string, error: unknown): StorageFailure {
  const reason = reasonOf(error)
  const [, state = 'is not writable'] = SYSTEM_ERRORS.find(([known]) => known.test(reason)) ?? []
  return {
    ok: false,
    error: 'unwritable',
    message: `data directory ${directory} ${state}: ${reason}`,
  }
}

/** A lock that was refused, though nobody holds it. */
const NO_LOCKS = /No locks available|Input\/output error|not supported|not implemented/

/** What an error that came while a store was opened says of it. */
export function explainOpenFailure(directory: string, error: unknown): StorageFailure {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
  const code = codeOf(cause)
  const reason = reasonOf(cause)
  if (code === 'LEVEL_LOCKED' && !NO_LOCKS.test(reason)) return inUse(directory)
  return isSystemError(code, reason) ? unwritable(directory, cause) : corrupt(directory, reason)
}

/** Describes a failure of an open store. `action` is a phrase such as 'writing to the state store'. */
export function explainFailure(action: string, directory: string, error: unknown): string {
  const reason = reasonOf(error)
  const message = `${action} in ${directory} failed: ${reason}`
  // LevelDB reports damage that a background compaction has found at the next write.
  const isDamage = action.startsWith('reading')
    ? !isSystemError(codeOf(error), reason) && !READ_REFUSED.test(reason)
    : codeOf(error) === 'LEVEL_CORRUPTION'
  return isDamage ? withDamageAdvice(message) : message
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}

/** The system's refusal is no damage. But a file that is missing is. */
function isSystemError(code: string, reason: string): boolean {
  if (code === 'LEVEL_IO_ERROR' || code === 'LEVEL_LOCKED') {
    return !reason.endsWith('No such file or directory')
  }
  return /^E[A-Z\d]+$/.test(code) && code !== 'ENOENT'
}

/** Whether a file or directory does not exist. */
export function isNotFound(error: unknown): boolean {
  return codeOf(error) === 'ENOENT'
}
