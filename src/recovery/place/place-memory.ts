/** A member's memory of its backup place. It is lost with the member's data, and copied with it. */

import type { MemoryFile } from '../ports.ts'

export interface PlaceMemory {
  /** --backup-to, as given. Another location is a move on purpose, and starts a new memory. */
  readonly location: string
  /** Undefined until the member has used the place. */
  readonly placeId?: string | undefined
  /** The ids that a claim has replaced. Such a place is not accepted again. */
  readonly formerIds: readonly string[]
  /** The id of a place in which another writer was running. The member never writes there. */
  readonly contestedId?: string | undefined
}

/** The file's name in the member's folder. */
export const MEMORY_FILE = 'backup-place.json'
const FORMER_IDS_MAX = 16

/** Returns the location in the form in which members remember and compare it. */
export function locationKeyOf({ location }: { readonly location: string }): string {
  return location.replace(/(?<=.)\/+$/, '')
}

export async function recallPlace(file: MemoryFile, location: string): Promise<PlaceMemory> {
  const text = await file.read()
  const memory = text === undefined ? undefined : parseMemory(text)
  return memory?.location === location ? memory : { location, formerIds: [] }
}

export function rememberPlace(file: MemoryFile, memory: PlaceMemory): Promise<void> {
  return file.write(`${JSON.stringify(memory)}\n`)
}

export function withPlaceId(memory: PlaceMemory, placeId: string): PlaceMemory {
  if (memory.placeId === undefined) return { ...memory, placeId }
  const formerIds = [memory.placeId, ...memory.formerIds].slice(0, FORMER_IDS_MAX)
  return { ...memory, placeId, formerIds }
}

function parseMemory(text: string): PlaceMemory {
  try {
    return JSON.parse(text) as PlaceMemory
  } catch {
    throw new Error(
      `member/${MEMORY_FILE} is damaged: check that the place is mounted, and remove that file`,
    )
  }
}
