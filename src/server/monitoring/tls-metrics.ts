/** The metric through which doctor sees a fault of the server's CA file. */

import type { Registry } from 'prom-client'
import { registerGauge } from './plain-metric.ts'

export function registerSharedCaNames(registry: Registry, count: () => number): void {
  const help = 'The number of names that several CAs in --trusted-ca-file share.'
  registerGauge(registry, 'quorate_tls_shared_ca_names', help, count)
}
