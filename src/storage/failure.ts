/** Classifies storage failures and describes them for the operator. */

import { withDamageAdvice } from '../base/damage.ts'
import { reasonOf } from '../base/reason.ts'

/**
 * The reason why a store did not open. `in-use`: another process holds it. `corrupt`: acknowledged
 * bytes are missing or changed. `unwritable`: any other error, such as missing permissions, a full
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

/** Thrown by a reader that has seen wrong bytes. */
export class DamageError extends Error {}

/** Reports damage and the way out. A failed read is not damage: nobody should drop data over it. */
export function corrupt(directory: string, where: string): StorageFailure {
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
  [/Permission Model|API has been restricted/, "needs calls that Node's --permission forbids"],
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
  return isDamage(cause) || isMissing(cause)
    ? corrupt(directory, reason)
    : unwritable(directory, cause)
}

/**
 * Describes a failure of an open store. `action` is a phrase such as 'writing to the state store'.
 */
export function explainFailure(action: string, directory: string, error: unknown): string {
  const reason = reasonOf(error)
  const message = `${action} in ${directory} failed: ${reason}`
  const isLost = isDamage(error) || (action.startsWith('reading') && isMissing(error))
  return isLost ? withDamageAdvice(message) : message
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}

/** Damage needs evidence. An unknown error says nothing about the data. */
export function isDamage(error: unknown): boolean {
  return error instanceof DamageError || codeOf(error) === 'LEVEL_CORRUPTION'
}

function isMissing(error: unknown): boolean {
  return isNotFound(error) || reasonOf(error).endsWith('No such file or directory')
}

/** Whether a file or directory does not exist. */
export function isNotFound(error: unknown): boolean {
  return codeOf(error) === 'ENOENT'
}
