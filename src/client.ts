/**
 * A client for Quorate and etcd, without the server: `import { connect } from 'quorate/client'`.
 *
 *     await using db = await connect({ endpoints: 'a:2379,b:2379' })
 *     await db.withLock('/locks/report', ({ signal }) => sendReport(signal))
 */

import type { AnyKey } from './client/transport/cluster-address.ts'
import { openClient } from './client/library/client-assembly.ts'
import { refuseExtra } from './client/library/option-check.ts'
import type { Client, ConnectOptions } from './client/library/types.ts'
import { MONOTONIC_CLOCK } from './client/time/alarm-clock.ts'

export { ClientError, type ClientErrorCode } from './client/errors/client-error.ts'
export type { AnyKey, ClientTlsOptions, IdentityToken } from './client/transport/cluster-address.ts'
export type * from './client/library/types.ts'
export { watchConfig } from './client/settings/watch-config.ts'
export type { ConfigOptions, ConfigSchema, WatchedConfig } from './client/settings/config-types.ts'
export {
  disableService,
  enableService,
  registerService,
  watchService,
} from './discovery/client/services.ts'
export type {
  DisableOptions,
  InstanceOptions,
  RegisteredService,
  ServiceConnection,
  ServiceInstance,
  ServiceRegistration,
} from './discovery/client/services.ts'

/** Resolves once a member has answered. The client keeps the process alive until it is closed. */
export async function connect(options: ConnectOptions<AnyKey> = {}): Promise<Client<AnyKey>> {
  refuseExtra('connect', arguments[1])
  return openClient(options, MONOTONIC_CLOCK)
}
