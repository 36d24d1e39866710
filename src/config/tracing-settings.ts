/** The settings of --enable-distributed-tracing. */

import type { Settings } from './flags.ts'

export interface TracingSettings {
  readonly address: string
  readonly serviceName: string
  /** Empty if there is none. */
  readonly instanceId: string
  /** Applies to calls without a trace context. */
  readonly ratePerMillion: number
}

export function tracingSettingsOf(settings: Settings): TracingSettings | undefined {
  if (!settings['enable-distributed-tracing']) return undefined
  return {
    address: settings['distributed-tracing-address'],
    serviceName: settings['distributed-tracing-service-name'],
    instanceId: settings['distributed-tracing-instance-id'],
    ratePerMillion: settings['distributed-tracing-sampling-rate'],
  }
}
