/** Asks the server which values would break their schemas, without writing them. */

import { endOfPrefix } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { SCHEMA_PREFIX } from '../base/schema-keys.ts'
import { SettingsService, type CheckedValue } from '../codec/settingspb.ts'
import { STATUS } from '../rpc/status.ts'
import { hasCode } from './client-call.ts'
import type { EtcdClient } from './etcd-client.ts'
import { isRefusal } from './refusals.ts'
import { RemoteKeys } from './revert/remote-keys.ts'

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

export interface InvalidSchema {
  readonly key: Key
  readonly problem: string
}

/** Finds the values below the schemas' prefix that are no schemas. Releases before 0.4.0 stored any. */
export async function findInvalidSchemas(client: EtcdClient): Promise<InvalidSchema[]> {
  const invalid: InvalidSchema[] = []
  const range = { key: SCHEMA_PREFIX, rangeEnd: endOfPrefix(SCHEMA_PREFIX) as Key }
  const keys = new RemoteKeys(client)
  const { header } = await keys.range({ ...range, countOnly: true })
  for await (const page of keys.pages(range, header?.revision ?? 0)) {
    if ((await schemaProblems(client, page)).length === 0) continue
    for (const { key, value } of page) {
      const problems = await schemaProblems(client, [{ key, value }])
      // The limits on a schema's size, pattern and number do not keep a stored one from working.
      const problem = problems.find((one) => one.startsWith('the schema '))
      if (problem !== undefined) invalid.push({ key, problem })
    }
  }
  return invalid
}
