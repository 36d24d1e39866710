/** Writes files atomically, and reads them in pieces. */

import { open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'

import { checkFreeSpace, FreeSpaceCheck } from './free-space.ts'
import { syncPath } from '../durable/fsync.ts'
import { isNotFound } from './failure.ts'

const PIECE_BYTES = 512 * 1024
const UNFINISHED = '.tmp'

/**
 * Replaces the file, and resolves when the new one is durable. If the disk or `pieces` fails, the
 * old file is kept. It leaves a reserve of free disk space.
 */
export async function writeAtomically(
  path: string,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  check = checkFreeSpace,
): Promise<void> {
  const unfinished = path + UNFINISHED
  const room = new FreeSpaceCheck(dirname(path), check)
  try {
    const file = await open(unfinished, 'w', 0o600)
    try {
      for await (const piece of pieces) {
        await room.onWrite(piece.length)
        await file.writeFile(piece)
      }
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(unfinished, path)
    await syncPath(dirname(path))
  } catch (error) {
    await rm(unfinished, { force: true })
    throw error
  }
}

/** Like `writeAtomically`, but for a few bytes, which may use the reserve of free disk space. */
export function writeSmallFile(path: string, text: string): Promise<void> {
  return writeAtomically(path, [Buffer.from(text)], () => Promise.resolve())
}

/** Whether `name` is a temporary file left by an interrupted write. */
export function isUnfinished(name: string): boolean {
  return name.endsWith(UNFINISHED)
}

/**
 * Yields nothing if the file does not exist, and rejects if it cannot be read. A piece is valid
 * until the next one is requested.
 */
export async function* readPieces(path: string): AsyncGenerator<Uint8Array> {
  const file = await open(path).catch((error: unknown) => {
    if (isNotFound(error)) return undefined
    throw error
  })
  if (file === undefined) return
  try {
    const memory = Buffer.allocUnsafeSlow(PIECE_BYTES)
    for (;;) {
      const { bytesRead } = await file.read(memory)
      if (bytesRead === 0) return
      yield memory.subarray(0, bytesRead)
    }
  } finally {
    await file.close()
  }
}
