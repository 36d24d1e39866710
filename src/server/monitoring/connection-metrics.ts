/** The metric of connections that were closed because of a limit. */

import type { Registry } from 'prom-client'
import type { ClosedConnections } from '../../base/closed-connections.ts'
import { registerSamples } from './plain-metric.ts'

type Source = Pick<ClosedConnections, 'counts'>

export class ConnectionMetrics {
  readonly #sources: Source[] = []

  constructor(registry: Registry) {
    registerSamples(
      registry,
      'counter',
      'quorate_connections_closed_total',
      'Connections that the server closed or refused because of a limit.',
      () => Array.from(this.#sums(), ([limit, value]) => ({ labels: { limit }, value })),
    )
  }

  /** Client, peer and DNS listeners each count their own. */
  add(source: Source): void {
    this.#sources.push(source)
  }

  #sums(): Map<string, number> {
    const sums = new Map<string, number>()
    for (const { counts } of this.#sources) {
      for (const [limit, count] of counts) sums.set(limit, (sums.get(limit) ?? 0) + count)
    }
    return sums
  }
}
