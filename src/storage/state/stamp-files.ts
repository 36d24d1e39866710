/**
 * Numbered files that hold the times and users of revisions. They are in the records' folder so
 * that they are replaced with them; LevelDB and earlier releases ignore them.
 */

import { join } from 'node:path'

import type { StampFiles } from '../ports.ts'
import { fromPieces, toPieces } from './checked-blocks.ts'
import type { StateDirectory } from './state-directory.ts'

const NAME = /^stamps-(\d+)$/

export function stampFilesIn({ files, live }: StateDirectory): StampFiles {
  const pathOf = (number: number): string => join(live, `stamps-${number}`)
  return {
    list: async () => {
      const digits = (await files.names(live)).flatMap((name) => NAME.exec(name)?.[1] ?? [])
      return digits.map(Number).toSorted((a, b) => a - b)
    },
    read: async (number) => {
      for await (const block of fromPieces(files.readPieces(pathOf(number)))) {
        return new Uint8Array(block)
      }
      return undefined
    },
    write: (number, bytes) => files.writeAtomically(pathOf(number), toPieces(only(bytes))),
    remove: (number) => files.remove(pathOf(number)),
  }
}

async function* only(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
