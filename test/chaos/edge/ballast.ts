/** Large values that a run writes before its faults, for faults that need a store of some size. */

import { randomBytes } from 'node:crypto'
import { k } from '../../server/support/requests.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { until } from '../../support/until.ts'
import type { Site } from '../ports.ts'

const VALUE_BYTES = 1024 * 1024
/** Less than LevelDB's write buffer, so the ballast is not in a table yet. */
export const BALLAST_BYTES = 12 * VALUE_BYTES
export const BALLAST_RANGE = { key: k('/ballast/'), rangeEnd: k('/ballast0') }

export async function writeBallast(site: Site): Promise<void> {
  for (let n = 0; n < BALLAST_BYTES / VALUE_BYTES; n++) {
    await until(`ballast ${n}`, async () => {
      const value = randomBytes(VALUE_BYTES).toString('base64').slice(0, VALUE_BYTES)
      return await site.perform({ type: 'put', key: `/ballast/${n}`, value }, PATIENCE_MS)
    })
  }
}
