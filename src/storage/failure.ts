/** Classifies storage failures and describes them for the operator. */

import { withDamageAdvice } from '../base/damage.ts'
import { reasonOf } from '../base/reason.ts'

/**
 * The reason why a store did not open. `in-use`: another process holds it. `corrupt`: acknowledged
 * bytes are missing or changed. `unwritable`: a system call failed, because of permissions, a full
 * disk or a failing disk. `foreign`: it belongs to another program.
 */
export interface StorageFailure {
  readonly ok: false
  readonly error: 'in-use' | 'corrupt' | 'unwritable' | 'foreign'
  readonly message: string
}

export function inUse(directory: string): StorageFailure {
  const message = `data directory ${directory} is in use by another process; stop that process, or choose another --data-dir`
  return { ok: false, error: 'in-use', message }
}

export function foreign(message: string): StorageFailure {
  return { ok: false, error: 'foreign', message }
}

/** The system refused to read a file, which may well be intact. LevelDB calls that missing. */
const READ_REFUSED = /\b(EACCES|EPERM|EMFILE|ENFILE|ENOMEM): |create_if_missing is false/

/** Reports damage and the way out. A refused read is not damage: nobody should drop data over it. */
export function corrupt(directory: string, where: string): StorageFailure {
  if (READ_REFUSED.test(where)) return unwritable(directory, where)
  const message = withDamageAdvice(`data in ${directory} is corrupt: ${where}`)
  return { ok: false, error: 'corrupt', message }
}

/** Explanations of system errors, matched in both Node's and LevelDB's spelling. */
const SYSTEM_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/EEXIST|ENOTDIR|Not a directory/, 'is a file, or has a file in its path'],
  [/ENOLCK|No locks available/, 'is on a file system that does not support locks'],
  [/EXDEV|cross-device link/, 'is on a file system that cannot rename directories'],
  [/EIO|EUCLEAN|Input\/output error|needs cleaning/, 'is on a failing disk'],
  [/EMFILE|ENFILE|Too many open files/, 'needs more open files than the system allows'],
]

const CHANGE_OWNER = '; run as its owner, or give it to this user with "chown -R"'

export function unwritable(directory: string, error: unknown): StorageFailure {
  const reason = reasonOf(error)
  const [, state = 'is not writable'] = SYSTEM_ERRORS.find(([known]) => known.test(reason)) ?? []
  const advice = /EACCES|Permission denied/.test(reason) ? CHANGE_OWNER : ''
  const message = `data directory ${directory} ${state}: ${reason}${advice}`
  return { ok: false, error: 'unwritable', message }
}

/** Lock errors that do not mean that another process holds the lock. */
const NO_LOCKS = /No locks available|Input\/output error|not supported|not implemented/

/** Classifies an error that was thrown while a store was being opened. */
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

/** A failed system call is not damage, unless it failed because a file is missing. */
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
