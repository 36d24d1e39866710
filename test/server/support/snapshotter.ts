/** Default snapshotter options for tests: it never saves by itself. */

import type { SnapshotterOptions } from '../../../src/server/upkeep/snapshotter.ts'

export function snapshotterOptions(fields: Partial<SnapshotterOptions> = {}): SnapshotterOptions {
  return {
    snapshotCount: 1_000_000,
    checkpointBytes: 64 * 2 ** 20,
    isLeaving: () => false,
    ...fields,
  }
}
