/** Asks the server which values would break their schemas, without writing them. */

import { SettingsService, type CheckedValue } from '../codec/settingspb.ts'
import { STATUS } from '../rpc/status.ts'
import { hasCode } from './client-call.ts'
import type { EtcdClient } from './etcd-client.ts'
import { isRefusal } from './refusals.ts'

const BATCH_KEYS = 500
const BATCH_BYTES = 256 * 1024

/** Returns one sentence for each bad value, and none from etcd or a release without schemas. */
export async function schemaProblems(
  client: EtcdClient,
  values: readonly CheckedValue[],
): Promise<string[]> {
  const problems: string[] = []
  for (let at = 0, maxKeys = BATCH_KEYS; at < values.length;) {
    let bytes = 0
    const batch = values
      .slice(at, at + maxKeys)
      .filter(({ key, value }, i) => (bytes += key.length + value.length) <= BATCH_BYTES || i === 0)
    try {
      const response = await client.service(SettingsService).check({ values: batch })
      problems.push(...response.problems)
      if (!response.hasSchemas) break
    } catch (error) {
      if (hasCode(error, STATUS.UNIMPLEMENTED)) break
      if (!isRefusal(error, 'request-too-large', 'message-too-large')) throw error
      // A single value that is too large to check cannot be written either, and the write names it.
      if (batch.length > 1) {
        maxKeys = Math.ceil(batch.length / 2)
        continue
      }
    }
    at += batch.length
  }
  return problems
}
