/** The healthy instances of the services that a template names. */

import { Namespace } from '../../../client/library/namespace.ts'
import { sleep } from '../../../client/time/signals.ts'
import { ServiceCache } from '../../../discovery/client/service-cache.ts'
import { instanceLists } from '../../../discovery/client/services.ts'
import type { ServiceInstance } from '../../../discovery/service-instance.ts'
import type { ExportInvocation, InstanceLists } from './export-types.ts'

/** Without a file to keep, the start waits this long for the cluster, as the follower's does. */
const START_MS = 7000

export interface InstanceListener {
  readonly onChange: () => void
  readonly onEmpty: (problem: string) => void
  readonly onOutage: (problem: string) => void
  /** Whether the start may wait for the cluster without a limit. */
  readonly mayWait: () => boolean
}

export async function readInstances({ flags, client }: ExportInvocation): Promise<InstanceLists> {
  const lists = new Map<string, readonly ServiceInstance[]>()
  for (const service of flags.service ?? []) {
    const cache = new ServiceCache(client, [{ service, zone: flags.zone }])
    await cache.align()
    lists.set(service, cache.instances)
  }
  return checked(lists, flags.allowEmpty)
}

export class FollowedInstances {
  /** Resolves once every service has been read. */
  readonly known: Promise<void>
  readonly #invocation: ExportInvocation
  readonly #lists = new Map<string, readonly ServiceInstance[]>()
  readonly #names: ReadonlySet<string>
  #onKnown = (): void => undefined

  constructor(invocation: ExportInvocation) {
    this.#invocation = invocation
    this.#names = new Set(invocation.flags.service)
    this.known = new Promise((resolve) => (this.#onKnown = resolve))
    if (this.#names.size === 0) this.#onKnown()
  }

  /** Throws if a service has had no instances since the start. */
  current(): InstanceLists {
    return checked(this.#lists, this.#invocation.flags.allowEmpty)
  }

  /** Runs until the process exits. Rejects if a right is missing, or if the start fails. */
  follow(listener: InstanceListener): Promise<never> {
    return new Promise((_, reject) => {
      const deadline = sleep(START_MS)
      const onOutage = (problem: string): void => {
        listener.onOutage(problem)
        void deadline.then(() => {
          if (this.#lists.size < this.#names.size && !listener.mayWait()) reject(new Error(problem))
        })
      }
      for (const name of this.#names) this.#followOne(name, { ...listener, onOutage }).catch(reject)
    })
  }

  async #followOne(name: string, listener: InstanceListener): Promise<void> {
    const { flags, options: connection } = this.#invocation
    const options = { name, zone: flags.zone, onProblem: listener.onOutage }
    for await (const list of instanceLists({ options, connection, names: new Namespace() })) {
      const isKnown = this.#lists.has(name)
      if (list.length === 0 && isKnown && !flags.allowEmpty) {
        listener.onEmpty(`${noInstancesText(name)}, so the file keeps the last ones`)
        continue
      }
      this.#lists.set(name, list)
      if (isKnown) listener.onChange()
      else if (this.#lists.size === this.#names.size) this.#onKnown()
    }
  }
}

function checked(
  lists: ReadonlyMap<string, readonly ServiceInstance[]>,
  allowsEmpty = false,
): InstanceLists {
  const empty = [...lists].find(([, list]) => list.length === 0)
  if (empty === undefined || allowsEmpty) return Object.fromEntries(lists)
  throw new Error(`${noInstancesText(empty[0])}; if that is fine, add --allow-empty`)
}

function noInstancesText(name: string): string {
  return `the service ${name} has no healthy instances`
}
