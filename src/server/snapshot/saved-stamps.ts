/**
 * Saves the revision stamps before each checkpoint, and loads them at a start. The log restores
 * those after the checkpoint. A failure here loses times but no data, so it is never fatal.
 */

import type { Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { StampFiles } from '../../storage/ports.ts'
import type { Checkpoint } from '../apply/checkpoint.ts'
import type { RevisionStamps } from '../apply/revision-stamps.ts'
import { decodeBlocks, encodeBlocks, type StampBlock } from '../apply/stamp-block.ts'

/** A file holds the blocks that start within this many revisions: usually under 500 kB. */
const FILE_REVISIONS = 2 ** 17

/** A checkpoint that came with a snapshot has its stamps already. */
export async function withSavedStamps(
  checkpoint: Checkpoint,
  files: StampFiles,
  logger: Logger,
): Promise<Checkpoint> {
  const stamps = checkpoint.stamps ?? (await loadStamps(files, logger))
  return stamps.length === 0 ? checkpoint : { ...checkpoint, stamps }
}

export async function loadStamps(files: StampFiles, logger: Logger): Promise<StampBlock[]> {
  const blocks: StampBlock[] = []
  for (const number of await files.list()) {
    const bytes = await files.read(number).catch(() => undefined)
    if (bytes === undefined) logger.warn('skipped a damaged file of revision times', { number })
    else blocks.push(...decodeBlocks(bytes))
  }
  return blocks
}

export class StampSaver {
  readonly #stamps: RevisionStamps
  readonly #files: StampFiles
  readonly #logger: Logger
  /** The last revision that this process has saved in each file. */
  readonly #savedUntil = new Map<number, number>()
  /** The files have no messages up to this revision. */
  #droppedUntil = 0

  constructor(stamps: RevisionStamps, files: StampFiles, logger: Logger) {
    this.#stamps = stamps
    this.#files = files
    this.#logger = logger
  }

  /** Never rejects. After a failure, the next call writes what is missing. */
  async save(): Promise<void> {
    const { droppedUntil } = this.#stamps
    try {
      await this.#save(byFile(this.#stamps.blocks()), droppedUntil)
      this.#droppedUntil = droppedUntil
    } catch (error) {
      this.#logger.warn('cannot save the times of revisions', { error: reasonOf(error) })
    }
  }

  async #save(
    wanted: ReadonlyMap<number, readonly StampBlock[]>,
    droppedUntil: number,
  ): Promise<void> {
    const stored = new Set(await this.#files.list())
    for (const [number, blocks] of wanted) {
      const last = blocks.at(-1)?.[1] ?? 0
      // Files are written in order, so one that has a successor is complete.
      const isCurrent = stored.has(number + 1) || this.#savedUntil.get(number) === last
      const hasShrunk = blocks.some(([, end]) => end > this.#droppedUntil && end <= droppedUntil)
      if (stored.has(number) && isCurrent && !hasShrunk) continue
      await this.#files.write(number, encodeBlocks(blocks))
      this.#savedUntil.set(number, last)
    }
    for (const number of stored) {
      if (wanted.has(number)) continue
      await this.#files.remove(number)
      this.#savedUntil.delete(number)
    }
  }
}

function byFile(blocks: readonly StampBlock[]): Map<number, StampBlock[]> {
  const files = new Map<number, StampBlock[]>()
  for (const block of blocks) {
    const number = Math.floor(block[0] / FILE_REVISIONS)
    if (!files.has(number)) files.set(number, [])
    files.get(number)?.push(block)
  }
  return files
}
