/**
 * The data directory holds everything that a member must not lose.
 *
 *   <data-dir>/            0700
 *     member/
 *       format             'quorate data 3'
 *       log/               the Raft log (raft-log-store.ts), or a link to it (log-place.ts)
 *       log-pairing        beside a link: identifies the log (log-pairing.ts)
 *       state/             records and checkpoint (state-database.ts)
 *       state.*            while a snapshot from another member is installed (state-directory.ts)
 *       backup-*           with --backup-to: the place's id, and unsent files (backup-thread.ts)
 *       snap/, wal/        placeholders for etcd's scripts (member-folder.ts)
 *     member.tmp/          a first start that did not finish (member-creation.ts)
 *     member.restoring/    a restore that did not finish
 */

import { readdir, rm, stat, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'

import type { Logger } from '../base/ports.ts'
import { corrupt, foreign, type StorageFailure, unwritable } from './failure.ts'
import { REAL_FILES } from './files.ts'
import { renewPairing } from './log/log-pairing.ts'
import { linkLog, linkTarget, LOG } from './log/log-place.ts'
import { findLog } from './log/log-search.ts'
import { hasSegment } from './log/log-segments.ts'
import { makeFolder } from './make-folder.ts'
import {
  createMember,
  finishCreation,
  rehearseCreation,
  removeLeftovers,
  type InitialContents,
} from './member-creation.ts'
import {
  contentsOf,
  FORMAT,
  FORMAT_FILE,
  isVacant,
  LOST_AND_FOUND,
  MEMBER,
  RESTORING,
  UNFINISHED,
} from './member-folder.ts'
import { ownerFor } from './ownership.ts'
import { isWithin, realPathOf, statOf, readIfPresent, unlessAbsent } from './paths.ts'
import { hasState } from './state/state-directory.ts'
import type { StorePaths } from './stores.ts'

export type { AddRecords, NewStorage } from './member-creation.ts'

const FORMATS = /^quorate data \d+\n$/
/** Names that a directory without a member may have. `fixtures` holds self-signed certificates. */
const EXPECTED_NAMES = new Set([LOST_AND_FOUND, MEMBER, UNFINISHED, RESTORING, 'fixtures'])
const NOT_ON_DISK =
  'the log is not in --wal-dir: stop the server, move it there, and leave a symlink'

/** Pass it to openStores. Its paths have no links in them. */
export interface DataDirectory extends StorePaths {
  readonly path: string
  /** It was created by this call. */
  readonly isNew: boolean
}

export interface NewMember {
  readonly logger: Logger
  /** The parent of the log's folder (`--wal-dir`). By default the log is in the member's folder. */
  readonly logDisk?: string | undefined
  /** `--data-dir`, if the member is in a folder below it, as after a takeover. */
  readonly home?: string | undefined
  /** Accepts a directory that holds unrelated files, as a start does. */
  readonly allowsOtherFiles?: boolean | undefined
}

export type OpenedDataDirectory =
  | { readonly ok: true; readonly directory: DataDirectory }
  | StorageFailure

/** The places that the flags name, as absolute paths. */
interface Places {
  readonly home: string
  readonly root: string
  readonly member: string
  /** The log's parent folder. It is `member` if the flag asks for no separate place. */
  readonly disk: string | undefined
}

/**
 * Checks the directory at `path` or creates it; see NewMember for the other parameters. It takes no
 * lock: the caller opens the Raft log next, which fails while another process holds it.
 */
export async function openDataDirectory(
  path: string,
  logger: Logger,
  logDisk?: string,
  home?: string,
): Promise<OpenedDataDirectory> {
  try {
    const places = await placesOf(path, logDisk, home)
    await makeFolder(places.root)
    const isNew = isVacant(await contentsOf(places.member))
    const failure = await (isNew ? createEmpty(places, logger) : checkMember(places, logger))
    const located = failure ?? (await locate(places, logger, isNew))
    return located.ok ? ((await checkLog(located.directory)) ?? located) : located
  } catch (error) {
    return unwritable(resolve(path), error)
  }
}

/** Shows that a vacant directory can take a member, and leaves it vacant. */
export async function tryDataDirectory(
  path: string,
  logger: Logger,
  logDisk?: string,
): Promise<StorageFailure | undefined> {
  try {
    const places = await placesOf(path, logDisk)
    await makeFolder(places.root)
    const creation = { logger, logDisk: separateDisk(places) }
    return (await checkVacant(places)) ?? (await rehearseCreation(places.root, creation))
  } catch (error) {
    return unwritable(resolve(path), error)
  }
}

/** Removes an interrupted restore, which would keep an empty member from being created. */
export function abandonRestore(path: string, logger: Logger): Promise<StorageFailure | undefined> {
  const root = resolve(path)
  return removeLeftovers(root, [RESTORING], logger).catch((error) => unwritable(root, error))
}

/**
 * Creates a data directory with initial contents. `path` must be absent or empty. No server can
 * start from it until everything is durable. If root creates it, it belongs to the owner of the
 * folder. If it rejects because a write failed, databases are still open and the process must exit.
 */
export async function buildDataDirectory(
  path: string,
  { logger, logDisk, home, allowsOtherFiles }: NewMember,
  contents: InitialContents,
): Promise<StorageFailure | undefined> {
  let places, owner
  try {
    places = await placesOf(path, logDisk, home)
    owner = await ownerFor(places.member)
    await makeFolder(places.root, owner)
    const others = allowsOtherFiles === true ? [] : await otherNames(places)
    const [found] = isVacant(await contentsOf(places.member)) ? others : [MEMBER]
    if (found !== undefined) {
      return foreign(`data directory ${places.root} is not empty: it holds "${found}"`)
    }
  } catch (error) {
    return unwritable(resolve(path), error)
  }
  const creation = { logger, logDisk: separateDisk(places), contents, owner }
  const failure = await createMember(places.root, creation)
  const log = await linkTarget(places.member)
  if (log !== undefined) await linkLog(places.home, places.member, log, owner)
  return failure
}

async function placesOf(path: string, logDisk: string | undefined, home = path): Promise<Places> {
  const root = resolve(path)
  const places = { home: resolve(home), root, member: join(root, MEMBER) }
  if (logDisk === undefined) return { ...places, disk: undefined }
  // `member/wal` is etcd's default. It asks for no separate place, unless a disk is mounted there.
  const usual = await realPathOf(join(home, MEMBER))
  const disk = await realPathOf(logDisk)
  const device = (await statOf(disk))?.dev
  const isUsual = isWithin(usual, disk) && [undefined, (await statOf(usual))?.dev].includes(device)
  return { ...places, disk: isUsual ? places.member : resolve(logDisk) }
}

function separateDisk({ member, disk }: Places): string | undefined {
  return disk === member ? undefined : disk
}

async function otherNames({ root, disk }: Places): Promise<string[]> {
  const holdsDisk = (name: string) => disk !== undefined && isWithin(join(root, name), disk)
  return (await readdir(root)).filter((name) => !EXPECTED_NAMES.has(name) && !holdsDisk(name))
}

async function createEmpty(places: Places, logger: Logger): Promise<StorageFailure | undefined> {
  const { root, member } = places
  for (const parent of [root, member]) {
    if ((await statOf(join(parent, RESTORING))) === undefined) continue
    return notOurs(root, 'a restore into it was interrupted; repeat it')
  }
  const failure = await checkVacant(places)
  if (failure !== undefined) return failure
  // Like etcd, allow other files: a mounted volume often has some.
  const others = await otherNames(places)
  if (others.length > 0) logger.warn('data directory holds other files', { path: root, others })
  return createMember(root, { logger, logDisk: separateDisk(places) })
}

async function checkVacant(places: Places): Promise<StorageFailure | undefined> {
  const { root, member } = places
  const others = await otherNames(places)
  // A server pointed at `n1.etcd/member` would start empty, inside its own data directory.
  if (others.includes(FORMAT_FILE) || (await statOf(join(root, 'snap', 'db'))) !== undefined) {
    return foreign(`data directory ${root} is inside another data directory: use its parent folder`)
  }
  if ((await readdir(root)).includes(MEMBER) && (await contentsOf(member)) === 'absent') {
    return foreign(`${member} is a file or a broken link: mount its disk, or remove it`)
  }
  return undefined
}

function notOurs(root: string, why: string): StorageFailure {
  return foreign(`data directory ${root} does not belong to Quorate: ${why}`)
}

async function checkMember(
  { root, member }: Places,
  logger: Logger,
): Promise<StorageFailure | undefined> {
  const contents = await contentsOf(member)
  if (contents === 'etcd') return notOurs(root, 'it is the data directory of an etcd server')
  if (contents === 'unknown') return notOurs(root, 'its member directory has no format file')
  if (contents === 'both') {
    // Both Quorate and etcd use `default.etcd` by default.
    return foreign(
      `data directory ${root} holds the data of this server and of an etcd server, both intact: ` +
        "move member/snap and member/wal, which are etcd's, to another folder",
    )
  }
  if ((await statOf(join(member, FORMAT_FILE))) === undefined) await finishCreation(member)
  const format = await readIfPresent(join(member, FORMAT_FILE))
  if (format !== undefined && format !== FORMAT && FORMATS.test(format)) {
    return foreign(
      `data directory ${root} belongs to another version: its format is "${format.trim()}"`,
    )
  }
  if (format !== FORMAT) return corrupt(root, 'member/format is missing or unknown')
  const names = await readdir(member)
  if (!names.includes(LOG)) return corrupt(root, 'member/log is missing')
  if (!hasState(names)) return corrupt(root, 'member/state is missing')
  const { mode } = await stat(root)
  // Windows has access lists instead, and reports every folder as open to all.
  if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
    const permissions = (mode & 0o777).toString(8)
    logger.warn('data directory is open to other users', { path: root, permissions })
  }
  return probeWrite(member)
}

/**
 * Opening an emptied log would create a new one, which looks just like the log of a member that
 * has only been restored or added so far. A member whose state was emptied too starts as a new one.
 */
async function checkLog({ path, log, state }: DataDirectory): Promise<StorageFailure | undefined> {
  if (await hasSegment(REAL_FILES, log)) return undefined
  const stateNames = await readdir(state).catch(unlessAbsent)
  return stateNames?.length === 0
    ? undefined
    : corrupt(path, `the Raft log is empty: ${log} has no segments`)
}

/** Detects a read-only directory before a database fails on it with a less clear error. */
async function probeWrite(member: string): Promise<StorageFailure | undefined> {
  const probe = join(member, 'write-probe')
  try {
    await writeFile(probe, '', { mode: 0o600 })
    await rm(probe)
    return undefined
  } catch (error) {
    return unwritable(member, error)
  }
}

async function locate(
  places: Places,
  logger: Logger,
  isNew: boolean,
): Promise<OpenedDataDirectory> {
  const { home, root, disk } = places
  const member = await realPathOf(places.member)
  const directory = { path: await realPathOf(root), state: join(member, 'state'), isNew }
  const linked = await linkTarget(member)
  if (linked === undefined) {
    const log = join(member, LOG)
    if (separateDisk(places) !== undefined) logger.warn(NOT_ON_DISK, { log, 'wal-dir': disk })
    return { ok: true, directory: { ...directory, log } }
  }
  const found = await findLog({ home, disk, member, linked, logger })
  if (!found.ok) return found
  const log = await realPathOf(found.log)
  const onLocked = async (): Promise<void> => {
    await linkLog(home, member, log)
    await renewPairing(member, log)
  }
  return { ok: true, directory: { ...directory, log, onLocked } }
}
