/**
 * What the stores ask of the file system and of LevelDB. The real one is used unless a store is
 * given another: the simulator has one that crashes, fails and forgets as real disks do.
 */

import { close, open as openCallback, write } from 'node:fs'
import { readdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

import { syncPath, syncTree } from './fsync.ts'
import { openAppender, SYNC, type LevelAppender } from './leveldb/level-appender.ts'
import { extendLogFile, findDamage } from './leveldb/level-files.ts'
import { directoryBytes, openLevel } from './leveldb/level.ts'
import type { LevelOptions, OpenedLevel } from './leveldb/level.ts'
import { makeMovable } from './movable-directories.ts'
import { TABLE_AUDIT, type TableAudit } from './leveldb/table-audit.ts'
import { TableScan } from './leveldb/table-scan.ts'
import { isNotFound } from './failure.ts'
import { readPieces, writeWhole } from './whole-file.ts'
import type { ViewHost } from './open-reads.ts'

/** A small file that is written again and again from its start, without a sync. */
export interface RewrittenFile {
  /** Calls back when the file system has it. `bytes` are left alone until then. */
  rewrite(bytes: Uint8Array, done: (error: Error | null) => void): void
  close(): Promise<void>
}

export interface Files {
  /** See level.ts. */
  openLevel(directory: string, options: LevelOptions, checkedFrom?: Buffer): Promise<OpenedLevel>
  /** See level-appender.ts. Writes may be left to the system when not `isSynced`. */
  openAppender(directory: string, isSynced: boolean): Promise<LevelAppender>
  /** See level-files.ts. */
  findDamage(directory: string, checkedFrom?: Buffer): Promise<string | undefined>
  /** See table-audit.ts; undefined where databases have no tables to be read. */
  readonly audit?: TableAudit
  /** See level-files.ts. Only speed depends on it. */
  extendLogFile(directory: string, bytes: number): Promise<void>
  /** What a segment of the Raft log takes before the next one is begun. */
  readonly logSegmentBytes: number
  /** Bytes of all files directly in it; 0 when it does not exist. */
  directoryBytes(directory: string): Promise<number>
  /** What it holds; nothing when it does not exist. */
  names(directory: string): Promise<readonly string[]>
  /** Renames a directory. Resolves when that is durable. */
  move(from: string, to: string): Promise<void>
  /** See movable-directories.ts; undefined where every directory can be renamed. */
  readonly makeMovable?: (parent: string, prefix: string) => Promise<void>
  /** With everything in it; nothing happens when it does not exist. */
  remove(path: string): Promise<void>
  /** Everything below it is durable, and the names. */
  syncTree(path: string): Promise<void>
  /** Undefined when it cannot be read. */
  read(path: string): Promise<Buffer | undefined>
  openRewritten(path: string): Promise<RewrittenFile>
  /** See whole-file.ts. */
  writeWhole(path: string, pieces: AsyncIterable<Uint8Array>): Promise<void>
  /** See whole-file.ts. */
  readPieces(path: string): AsyncIterable<Uint8Array>
  /** See table-scan.ts; undefined where databases have no tables to be read. */
  readonly scanTables?: (directory: string, host: ViewHost, start?: Buffer) => TableScan
}

const LOG_SEGMENT_BYTES = 16 * 1024 * 1024

export const REAL_FILES: Files = {
  openLevel,
  openAppender: (directory, isSynced) => openAppender(directory, isSynced ? SYNC : 'never'),
  findDamage,
  audit: TABLE_AUDIT,
  extendLogFile,
  logSegmentBytes: LOG_SEGMENT_BYTES,
  directoryBytes,
  syncTree,
  names: (directory) =>
    readdir(directory).catch((error: unknown): string[] => {
      if (isNotFound(error)) return []
      throw error
    }),
  move: async (from, to) => {
    await rename(from, to)
    await syncPath(dirname(from))
  },
  makeMovable: (parent, prefix) => makeMovable(parent, prefix),
  remove: (path) => rm(path, { recursive: true, force: true }),
  read: (path) => readFile(path).catch(() => undefined),
  openRewritten: async (path) => {
    const open = promisify(openCallback)
    const descriptor = await open(path, 'r+', 0o600).catch(() => open(path, 'w+', 0o600))
    return {
      rewrite: (bytes, done) =>
        write(descriptor, bytes, 0, bytes.length, 0, (error) => done(error)),
      close: () => promisify(close)(descriptor),
    }
  },
  writeWhole,
  readPieces,
  scanTables: (directory, host, start) => new TableScan(directory, host, start),
}
