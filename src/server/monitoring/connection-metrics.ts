/** The metrics of connections that were closed because of a limit or a bug. */

import type { Registry } from 'prom-client'
import type { ClosedConnections } from '../../base/closed-connections.ts'
import { ConnectionGuard } from '../../base/connection-guard.ts'
import type { Clock, Logger } from '../../base/ports.ts'
import { registerSamples } from './plain-metric.ts'

type Source = Pick<ClosedConnections, 'counts'>

export class ConnectionMetrics {
  readonly #sources: Source[] = []
  readonly #guards: ConnectionGuard[] = []

  constructor(registry: Registry) {
    registerSamples(
      registry,
      'counter',
      'quorate_connections_closed_total',
      'Connections that the server closed or refused because of a limit.',
      () => Array.from(this.#sums(), ([limit, value]) => ({ labels: { limit }, value })),
    )
    registerSamples(
      registry,
      'counter',
      'quorate_connection_exceptions_total',
      'Unexpected exceptions while serving a client. Each is a bug in the server.',
      () => [{ labels: {}, value: this.#guards.reduce((sum, { count }) => sum + count, 0) }],
    )
  }

  /** Returns a guard whose exceptions count in the metric. */
  newGuard(logger: Logger, clock: Clock): ConnectionGuard {
    const guard = new ConnectionGuard(logger, clock)
    this.#guards.push(guard)
    return guard
  }

  /** Client, peer and DNS listeners each count their own. */
  add(source: Source): void {
    this.#sources.push(source)
  }

  /** The client connections that were refused at --max-connections since the start. */
  get refused(): number {
    return this.#sums().get('max-connections') ?? 0
  }

  #sums(): Map<string, number> {
    const sums = new Map<string, number>()
    for (const { counts } of this.#sources) {
      for (const [limit, count] of counts) sums.set(limit, (sums.get(limit) ?? 0) + count)
    }
    return sums
  }
}
