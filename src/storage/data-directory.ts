/**
 * The data directory holds everything that a member must not lose.
 *
 *   <data-dir>/            0700
 *     member/
 *       format             'quorate data 3'
 *       log/               the Raft log (raft-log-store.ts), or a link to it (log-place.ts)
 *       state/             records and checkpoint (state-database.ts)
 *       state.*            while a snapshot from another member is installed (state-directory.ts)
 *     member.tmp/          a first start that did not finish
 *     member.restoring/    a restore that did not finish
 *
 * Invariant: `member` exists only when all its databases are complete. A first start builds it
 * under another name, syncs it and renames it. A half-built directory left by a crash has therefore
 * acknowledged nothing and is removed.
 */

import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'

import type { BackendRecord, Logger } from '../base/ports.ts'
import { syncPath } from './fsync.ts'
import {
  LOG,
  missingPlace,
  placeLog,
  removeMember,
  syncMember,
  warnOfOtherPlace,
} from './log/log-place.ts'
import { makeFolder } from './make-folder.ts'
import type { RaftLogStore, StateStore, StoreOptions } from './ports.ts'
import { openRaftLogStore } from './log/raft-log-store.ts'
import { hasState } from './state/state-directory.ts'
import { openStateStore, type OpenedStateStore } from './state/state-store.ts'
import { TableLoader } from './leveldb/table-loader.ts'
import { corrupt, isNotFound, type StorageFailure, unwritable } from './failure.ts'

const FORMAT = 'quorate data 3\n'
const FORMATS = /^quorate data \d+\n$/
const MEMBER = 'member'
const UNFINISHED = 'member.tmp'
/** A restore uses its own name, so that a start does not replace it with an empty member. */
const RESTORING = 'member.restoring'
/** Names that a freshly formatted volume already has. */
const IGNORED_NAMES: ReadonlySet<string> = new Set(['lost+found'])

/** The folders that etcd keeps in `member`. */
const ETCD_NAMES = ['snap', 'wal']

export interface DataDirectory {
  /** Pass to openRaftLogStore. */
  readonly log: string
  /** Pass to openStateStore. */
  readonly state: string
  /** It was created by this call. */
  readonly isNew: boolean
}

export interface NewMember {
  readonly logger: Logger
  /** The parent of the log's folder (`--wal-dir`). By default the log is in the member's folder. */
  readonly logDisk?: string | undefined
}

/** The databases of a data directory under construction. */
export interface NewStorage {
  /** The member's temporary folder. The caller may add files to it. */
  readonly folder: string
  readonly log: RaftLogStore
  readonly state: StateStore
}

/**
 * Supplies the initial contents of a new directory: adds all records in key order, then returns the
 * function that writes the rest. If either throws, nothing is left on disk.
 */
export type InitialContents = (add: AddRecords) => Promise<FillStorage>

/** Resolves when there is room for more. */
export type AddRecords = (records: readonly BackendRecord[]) => Promise<void>

export type FillStorage = (storage: NewStorage) => Promise<void>

export type OpenedDataDirectory =
  { readonly ok: true; readonly directory: DataDirectory } | StorageFailure

/**
 * Checks the directory at `path` or creates it, with the log on `logDisk` if given. It takes no
 * lock: the caller opens the Raft log next, which fails while another process holds it.
 */
export async function openDataDirectory(
  path: string,
  logger: Logger,
  logDisk?: string,
): Promise<OpenedDataDirectory> {
  const root = resolve(path)
  try {
    await makeFolder(root)
    const names = (await readdir(root)).filter((name) => !IGNORED_NAMES.has(name))
    if (names.includes(MEMBER)) return await checkMember(root, logger, logDisk)
    const others = names.filter((name) => name !== UNFINISHED)
    if (others.includes(RESTORING)) {
      return foreign(root, 'a restore into it was interrupted; repeat it')
    }
    if (others.includes('format')) return inside(root)
    // Like etcd, allow other files: a mounted volume often has some.
    if (others.length > 0) logger.warn('data directory holds other files', { path: root, others })
    const failure = await createMember(root, UNFINISHED, { logger, logDisk })
    return failure ?? opened(root, true)
  } catch (error) {
    return unwritable(root, error)
  }
}

/**
 * Creates a data directory with initial contents. `path` must be absent or empty. No server can
 * start from it until everything is durable. If it rejects because a write failed, databases are
 * still open and the process must exit.
 */
export async function buildDataDirectory(
  path: string,
  { logger, logDisk }: NewMember,
  contents: InitialContents,
): Promise<StorageFailure | undefined> {
  const root = resolve(path)
  try {
    await makeFolder(root)
    const names = (await readdir(root)).filter((name) => !IGNORED_NAMES.has(name))
    const found = names.find((name) => name !== RESTORING)
    if (found !== undefined) {
      const message = `data directory ${root} is not empty: it holds "${found}"`
      return { ok: false, error: 'foreign', message }
    }
  } catch (error) {
    return unwritable(root, error)
  }
  try {
    return await createMember(root, RESTORING, { logger, logDisk }, contents)
  } catch (error) {
    await removeMember(join(root, RESTORING))
    throw error
  }
}

function opened(root: string, isNew: boolean): OpenedDataDirectory {
  const member = join(root, MEMBER)
  return { ok: true, directory: { log: join(member, LOG), state: join(member, 'state'), isNew } }
}

function foreign(root: string, why: string): StorageFailure {
  const message = `data directory ${root} does not belong to Quorate: ${why}`
  return { ok: false, error: 'foreign', message }
}

/** A server pointed at `n1.etcd/member` would start empty, inside its own data directory. */
function inside(root: string): StorageFailure {
  const message = `data directory ${root} is inside another data directory: use its parent folder`
  return { ok: false, error: 'foreign', message }
}

async function checkMember(
  root: string,
  logger: Logger,
  logDisk: string | undefined,
): Promise<OpenedDataDirectory> {
  const member = join(root, MEMBER)
  const names = await readdir(member)
  const etcdNames = ETCD_NAMES.filter((name) => names.includes(name))
  if (etcdNames.length > 0) return sharedWithEtcd(root, names, etcdNames)
  const format = await readFile(join(member, 'format'), 'utf8').catch((error: unknown) => {
    if (isNotFound(error)) return undefined
    throw error
  })
  if (format === undefined && !names.includes(LOG)) {
    return foreign(root, 'its member directory has no format file')
  }
  if (format !== undefined && format !== FORMAT && FORMATS.test(format)) {
    const message = `data directory ${root} belongs to another version: its format is "${format.trim()}"`
    return { ok: false, error: 'foreign', message }
  }
  if (format !== FORMAT) return corrupt(root, 'member/format is missing or unknown')
  if (!names.includes(LOG)) return corrupt(root, 'member/log is missing')
  const missing = await missingPlace(member)
  if (missing !== undefined) {
    const message = `the log of data directory ${root} is not in ${missing}: is that disk mounted?`
    return { ok: false, error: 'unwritable', message }
  }
  if (!hasState(names)) return corrupt(root, 'member/state is missing')
  const writable = await probeWrite(member)
  if (writable !== undefined) return writable
  const { mode } = await stat(root)
  if ((mode & 0o077) !== 0) {
    const permissions = (mode & 0o777).toString(8)
    logger.warn('data directory is open to other users', { path: root, permissions })
  }
  await warnOfOtherPlace(member, logDisk, logger)
  return opened(root, false)
}

/** Both Quorate and etcd use `default.etcd` by default, so one folder can end up with both. */
function sharedWithEtcd(
  root: string,
  names: readonly string[],
  etcdNames: readonly string[],
): StorageFailure {
  if (!names.includes('format')) return foreign(root, 'it is the data directory of an etcd server')
  const theirs = etcdNames.map((name) => join(MEMBER, name)).join(' and ')
  const message =
    `data directory ${root} holds the data of this server and of an etcd server, both intact: ` +
    `move ${theirs}, which are etcd's, to another folder`
  return { ok: false, error: 'foreign', message }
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

async function createMember(
  root: string,
  temporaryName: string,
  { logger, logDisk }: NewMember,
  contents?: InitialContents,
): Promise<StorageFailure | undefined> {
  const unfinished = join(root, temporaryName)
  const holder = await removeUnfinished(unfinished, logger)
  if (holder !== undefined) return holder
  await mkdir(unfinished, { mode: 0o700 })
  try {
    await placeLog(unfinished, logDisk)
  } catch (error) {
    await rm(unfinished, { recursive: true })
    return unwritable(logDisk ?? unfinished, error)
  }
  const built = await buildDatabases(unfinished, logger, contents)
  if (built !== undefined) return built
  await writeFile(join(unfinished, 'format'), FORMAT, { mode: 0o600 })
  await syncMember(unfinished)
  await rename(unfinished, join(root, MEMBER))
  await syncPath(root)
  await syncPath(dirname(root))
  return undefined
}

/** Removes the remains of an interrupted first start. Fails if that start is still running. */
async function removeUnfinished(
  unfinished: string,
  logger: Logger,
): Promise<StorageFailure | undefined> {
  const names = await readdir(unfinished).catch(() => undefined)
  if (names === undefined) return undefined
  if (names.includes(LOG)) {
    const log = await openRaftLogStore(join(unfinished, LOG), { onFatal: ignore, logger })
    if (log.ok) await log.store.close()
    else if (log.error === 'in-use') return log
  }
  logger.warn('removing an unfinished data directory', { path: unfinished })
  await removeMember(unfinished)
  return undefined
}

async function buildDatabases(
  unfinished: string,
  logger: Logger,
  contents?: InitialContents,
): Promise<StorageFailure | undefined> {
  let failure: Error | undefined
  let onFatal: (error: Error) => void = ignore
  // A failed store never resolves its promises, so race them against this one.
  const failed = new Promise<never>((_resolve, reject) => {
    onFatal = (error) => reject((failure = error))
  })
  failed.catch(ignore)
  const options = { onFatal, logger }
  const log = await openRaftLogStore(join(unfinished, LOG), options)
  if (!log.ok) return log
  let state: OpenedStateStore | undefined
  try {
    const path = join(unfinished, 'state')
    const fill = contents && (await load(path, options, contents))
    state = await openStateStore(path, { ...options, hasNewTables: fill !== undefined })
    if (!state.ok) return state
    await Promise.race([fill?.({ folder: unfinished, log: log.store, state: state.store }), failed])
  } finally {
    if (state?.ok === true && failure === undefined) await state.store.close()
    if (failure === undefined) await log.store.close()
  }
  return undefined
}

/** Returns undefined if the state store cannot be opened. The caller's own open reports why. */
async function load(
  path: string,
  options: StoreOptions,
  contents: InitialContents,
): Promise<FillStorage | undefined> {
  const empty = await openStateStore(path, options)
  if (!empty.ok) return undefined
  await empty.store.close()
  const loader = await TableLoader.open(path)
  try {
    const fill = await contents((records) => loader.add(records))
    await loader.finish()
    return fill
  } finally {
    await loader.settle()
  }
}

function ignore(): void {
  return undefined
}
