/** Asks the server which values would break their schemas, without writing them. */

import { endOfPrefix } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { SCHEMA_PREFIX } from '../base/schema-keys.ts'
import { SettingsService, type CheckedValue } from '../codec/settingspb.ts'
import { STATUS } from '../rpc/status.ts'
import { hasCode } from './client-call.ts'
import type { EtcdClient } from './etcd-client.ts'
import { RemoteKeys } from './revert/remote-keys.ts'
import { ValueScreen, type CheckPort } from './revert/value-screen.ts'

/** Finds nothing wrong on etcd, or on a release without schemas. */
export function remoteCheck(client: EtcdClient): CheckPort {
  return async (values) => {
    try {
      return await client.service(SettingsService).check({ values })
    } catch (error) {
      if (!hasCode(error, STATUS.UNIMPLEMENTED)) throw error
      return { problems: [], warnings: [], hasSchemas: false, maxRequestBytes: 0 }
    }
  }
}

/** Returns one sentence for each bad value. */
export async function schemaProblems(
  check: CheckPort,
  values: readonly CheckedValue[],
): Promise<Map<Key, string>> {
  const problems = new Map<Key, string>()
  for (const [key, refusal] of await new ValueScreen(check).check(values)) {
    if (refusal.outcome === 'bad-value') problems.set(key, refusal.problem)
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
    for (const [key, problem] of await schemaProblems(remoteCheck(client), page)) {
      // The limits on a schema's size, pattern and number do not keep a stored one from working.
      if (problem.startsWith('the schema ')) invalid.push({ key, problem })
    }
  }
  return invalid
}
