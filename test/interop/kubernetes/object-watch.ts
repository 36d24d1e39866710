/**
 * Follows one collection of the API server like an informer: it lists, then watches, and resumes
 * each watch after the last change that it saw.
 */

import { setTimeout as pause } from 'node:timers/promises'
import type { ApiServer, KubeList, KubeObject } from './api-server.ts'

const ASK_AGAIN_MS = 10

interface WatchLine {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR'
  readonly object: KubeObject
}

export class ObjectWatch {
  /** Every change in order, as `name@revision`. */
  readonly changes: string[] = []
  /** The current revision of each object, by name. */
  readonly objects: Map<string, string>
  /** Events that cannot be correct. */
  readonly faults: string[] = []
  /** Every change up to this revision was seen. */
  revision: number
  readonly #server: ApiServer
  readonly #path: string
  readonly #abort = new AbortController()
  readonly #ended: Promise<void>

  constructor(server: ApiServer, path: string, { metadata, items }: KubeList) {
    this.#server = server
    this.#path = path
    this.revision = Number(metadata.resourceVersion)
    this.objects = revisionsOf(items)
    this.#ended = this.#run()
  }

  async stop(): Promise<void> {
    this.#abort.abort()
    await this.#ended
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort
    while (!signal.aborted && this.faults.length === 0) {
      const query = `watch=1&allowWatchBookmarks=true&resourceVersion=${this.revision}`
      for await (const line of this.#server.lines(`${this.#path}?${query}`, signal)) {
        this.#take(line as WatchLine)
      }
      await pause(ASK_AGAIN_MS)
    }
  }

  #take({ type, object }: WatchLine): void {
    // 410 means that the needed history is gone. After any other error, the watch resumes.
    if (type === 'ERROR' && object['code'] !== 410) return
    if (type === 'ERROR') return void this.faults.push(JSON.stringify(object))
    const { name, resourceVersion = '' } = object.metadata
    const revision = Number(resourceVersion)
    if (type === 'BOOKMARK') return void (this.revision = Math.max(this.revision, revision))
    const change = `${name}@${resourceVersion}`
    if (revision <= this.revision) this.faults.push(`${change} after ${this.revision}`)
    if (this.objects.has(name) === (type === 'ADDED')) this.faults.push(`${type} ${change}`)
    this.revision = revision
    this.changes.push(change)
    if (type === 'DELETED') this.objects.delete(name)
    else this.objects.set(name, resourceVersion)
  }
}

export function revisionsOf(items: readonly KubeObject[]): Map<string, string> {
  return new Map(
    items.map(({ metadata: { name, resourceVersion = '' } }) => [name, resourceVersion]),
  )
}
