/** Formats the address of an instance. */

import type { ServiceState } from '../../api-types.ts'

export function addressOf({ host, port }: ServiceState): string {
  if (port === 0) return host
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
