/** History files. They are written as events happen, and read after the run ends or crashes. */

import { createReadStream } from 'node:fs'
import { createInterface } from 'node:readline'
import type { History } from './history.ts'
import { HistoryReader } from './history-lines.ts'
import type { JudgeOptions } from './judge.ts'

export interface HistoryFile {
  readonly history: History
  /** The check options that the recorder saved. */
  readonly options: JudgeOptions
  /** 1 if the last line was only partly written. */
  readonly tornLines: number
}

/** Throws on an invalid line, except for the last one, which may be torn. */
export async function readHistoryFile(path: string): Promise<HistoryFile> {
  const reader = new HistoryReader()
  let held: string | undefined
  for await (const line of createInterface({ input: createReadStream(path, 'utf8') })) {
    if (held !== undefined) reader.add(held)
    held = line
  }
  const tornLines = held === undefined || isAdded(reader, held) ? 0 : 1
  return { history: reader.history(), options: reader.options, tornLines }
}

function isAdded(reader: HistoryReader, line: string): boolean {
  try {
    reader.add(line)
    return true
  } catch (error) {
    if (error instanceof SyntaxError) return false
    throw error
  }
}
