/** Counts calls by the API version that the client reports. */

import { Counter, type Registry } from 'prom-client'

/** Limits the distinct labels, since clients choose the version string and labels cost memory. */
const VERSIONS_MAX = 64

export type CallType = 'unary' | 'stream'

interface VersionCount {
  readonly type: CallType
  readonly version: string
  count: number
}

export class ClientVersions {
  /** By type and version. */
  readonly #counts = new Map<string, VersionCount>()
  /** Caches the last lookup, since most calls come from one kind of client. */
  #last: VersionCount | undefined

  count(type: CallType, version: string): void {
    let counted = this.#last
    if (counted?.version !== version || counted.type !== type) {
      counted = this.#countOf(type, version)
      this.#last = counted
    }
    counted.count++
  }

  register(registry: Registry): void {
    const counts = this.#counts
    const counter: Counter = new Counter({
      name: 'etcd_server_client_requests_total',
      help: 'The total number of client requests per client version.',
      labelNames: ['type', 'client_api_version'],
      registers: [registry],
      collect() {
        this.reset()
        for (const { type, version, count } of counts.values()) {
          this.inc({ type, client_api_version: version }, count)
        }
      },
    })
    void counter
  }

  #countOf(type: CallType, version: string): VersionCount {
    const key = `${type} ${version}`
    const known = this.#counts.get(key)
    if (known !== undefined) return known
    if (this.#counts.size >= VERSIONS_MAX && version !== 'other')
      return this.#countOf(type, 'other')
    const counted = { type, version, count: 0 }
    this.#counts.set(key, counted)
    return counted
  }
}
