/**
 * Other data centers: clusters whose services an import copies to `quorate/services/NAME/`. The
 * imports' position keys show which ones exist, how near they are and how far their copies lag.
 */

import { Gauge, type Registry } from 'prom-client'
import { keyFromText } from '../base/key.ts'
import { prefixRange } from '../base/key-range.ts'
import type { RecordedLag } from '../base/lag.ts'
import { decodeKeyValue } from '../mvcc/kv.ts'
import type { Store } from '../mvcc/store.ts'

export const POSITION_PREFIX = 'quorate/import/'
/** Selects every data center, including this one. */
export const ALL_DATACENTERS = 'all'

export interface Datacenter {
  readonly name: string
  /** Null before the first copy is complete. */
  readonly lagSeconds: number | null
  readonly roundTripMs: number | null
}

/** An import that is in sync renews its position key every ten seconds. */
const BEHIND_SECONDS = 30
const POSITION_KEYS_MAX = 100
/** How long the list is cached. */
const LIST_MS = 1000
const COPY = /^quorate\/services\/([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)\/$/

/** Returns the data center whose copies have this prefix, if any. */
export function datacenterOfPrefix(prefix: string): string | undefined {
  const name = COPY.exec(prefix)?.[1]
  return name === ALL_DATACENTERS ? undefined : name
}

export function isBehind({ lagSeconds }: Datacenter): boolean {
  return lagSeconds === null || lagSeconds > BEHIND_SECONDS
}

/** Sorts nearest first, with lagging data centers last. `values` are those of the position keys. */
export function datacentersIn(values: readonly Uint8Array[], nowMs: number): readonly Datacenter[] {
  const found = new Map<string, Datacenter>()
  for (const { sections, inStepAt, roundTripMs = null } of values.flatMap(decodeProgress)) {
    const lagSeconds =
      inStepAt === undefined ? null : Math.max(0, Math.round((nowMs - inStepAt) / 1000))
    for (const { to } of sections) {
      const name = datacenterOfPrefix(to)
      if (name !== undefined) found.set(name, { name, lagSeconds, roundTripMs })
    }
  }
  return [...found.values()].toSorted(
    (a, b) =>
      Number(isBehind(a)) - Number(isBehind(b)) ||
      (a.roundTripMs ?? Infinity) - (b.roundTripMs ?? Infinity) ||
      (a.name < b.name ? -1 : 1),
  )
}

interface CopyProgress extends RecordedLag {
  readonly sections: readonly { readonly to: string }[]
}

/** Returns an empty list if the value is not that of a position key. */
function decodeProgress(value: Uint8Array): CopyProgress[] {
  try {
    const progress = JSON.parse(Buffer.from(value).toString()) as CopyProgress
    return progress.sections.every(({ to }) => typeof to === 'string') ? [progress] : []
  } catch {
    return []
  }
}

/** The data centers known to this member. */
export class Datacenters {
  readonly #store: Store
  readonly #wallMs: () => number
  #list: readonly Datacenter[] = []
  #version = 0
  #listedAtMs = -Infinity

  constructor(store: Store, wallMs: () => number) {
    this.#store = store
    this.#wallMs = wallMs
  }

  get list(): readonly Datacenter[] {
    this.#refresh()
    return this.#list
  }

  /** Changes whenever their names or their order change. */
  get version(): number {
    this.#refresh()
    return this.#version
  }

  #refresh(): void {
    const nowMs = this.#wallMs()
    // The clock may also be set back.
    if (Math.abs(nowMs - this.#listedAtMs) < LIST_MS) return
    this.#listedAtMs = nowMs
    const list = datacentersIn(this.#positionValues(), nowMs)
    const isSame =
      list.length === this.#list.length && list.every(({ name }, i) => name === this.#list[i]?.name)
    if (!isSame) this.#version++
    this.#list = list
  }

  register(registry: Registry): void {
    const listed = (): readonly Datacenter[] => this.list
    const gauge: Gauge = new Gauge({
      name: 'quorate_datacenter_lag_seconds',
      help: 'Seconds since the copy of the services of a data centre was last known to be in sync.',
      labelNames: ['datacenter'],
      registers: [registry],
      collect() {
        this.reset()
        for (const { name: datacenter, lagSeconds } of listed()) {
          this.set({ datacenter }, lagSeconds ?? Infinity)
        }
      },
    })
    void gauge
  }

  #positionValues(): Uint8Array[] {
    const { currentRevision } = this.#store
    const cursor = this.#store.cursor(prefixRange(keyFromText(POSITION_PREFIX)), currentRevision)
    return cursor
      .next(POSITION_KEYS_MAX)
      .map(({ modRevision }) => decodeKeyValue(this.#store.record(modRevision)).value)
  }
}
