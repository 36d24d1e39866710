import {
  decodeCheckpoint,
  encodeCheckpoint,
  withStandby,
} from '../../../src/server/apply/checkpoint.ts'
import type { OpenedStorage } from '../../../src/server/bootstrap/bootstrap.ts'
import { CLUSTER_ID } from './member.ts'

/** Turns the storage of a lone member that has stopped cleanly into that of a standby. */
export async function asStandby(
  storage: OpenedStorage,
  source = CLUSTER_ID,
): Promise<OpenedStorage> {
  const checkpoint = decodeCheckpoint(storage.recoveredCheckpoint!)!
  const bytes = encodeCheckpoint(withStandby(checkpoint, { source, attempt: 0, promotedIndex: 0 }))
  await storage.state.saveCheckpoint(bytes)
  return { ...storage, recoveredCheckpoint: bytes }
}
