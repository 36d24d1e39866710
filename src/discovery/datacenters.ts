/**
 * Other data centres: clusters whose services an import copies here, below `quorate/services/NAME/`.
 * The marks of the imports tell which there are, how near they are, and how far behind their copies.
 */

import { Gauge, type Registry } from 'prom-client'
import { keyFromText } from '../base/key.ts'
import { prefixRange } from '../base/key-range.ts'
import { decodeKeyValue } from '../mvcc/kv.ts'
import type { Store } from '../mvcc/store.ts'

export const MARKS = 'quorate/import/'
/** Stands for every data centre, this one too. */
export const ALL_DATACENTERS = 'all'

/** What the mark of an import tells beside how far it has come. */
export interface Pulse {
  /** When the copy was last known to have all that its source had: milliseconds since 1970. */
  readonly inStepAt?: number
  /** The shortest that the source took for an answer. */
  readonly roundTripMs?: number
}

export interface Datacenter {
  readonly name: string
  /** Null before the first copy is complete. */
  readonly lagSeconds: number | null
  readonly roundTripMs: number | null
}

/** An import tells every ten seconds that it is in step. */
const BEHIND_SECONDS = 30
const MARKS_MAX = 100
/** How long the list is taken for true. */
const LIST_MS = 1000
const COPY = /^quorate\/services\/([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)\/$/

/** Undefined when copies with this prefix are those of no data centre. */
export function datacenterOfPrefix(prefix: string): string | undefined {
  const name = COPY.exec(prefix)?.[1]
  return name === ALL_DATACENTERS ? undefined : name
}

export function isBehind({ lagSeconds }: Datacenter): boolean {
  return lagSeconds === null || lagSeconds > BEHIND_SECONDS
}

/** Nearest first; last those that have fallen behind. `marks` are the values of their keys. */
export function datacentersIn(marks: readonly Uint8Array[], nowMs: number): readonly Datacenter[] {
  const found = new Map<string, Datacenter>()
  for (const { sections, inStepAt, roundTripMs = null } of marks.flatMap(readMark)) {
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

interface CopyMark extends Pulse {
  readonly sections: readonly { readonly to: string }[]
}

/** Nothing when somebody else has written there. */
function readMark(value: Uint8Array): CopyMark[] {
  try {
    const mark = JSON.parse(Buffer.from(value).toString()) as CopyMark
    return mark.sections.every(({ to }) => typeof to === 'string') ? [mark] : []
  } catch {
    return []
  }
}

/** Those that this member knows of. */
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

  /** Another one whenever their names or their order are. */
  get version(): number {
    this.#refresh()
    return this.#version
  }

  #refresh(): void {
    const nowMs = this.#wallMs()
    // Clocks are put back, too.
    if (Math.abs(nowMs - this.#listedAtMs) < LIST_MS) return
    this.#listedAtMs = nowMs
    const list = datacentersIn(this.#marks(), nowMs)
    const isSame =
      list.length === this.#list.length && list.every(({ name }, i) => name === this.#list[i]?.name)
    if (!isSame) this.#version++
    this.#list = list
  }

  register(registry: Registry): void {
    const listed = (): readonly Datacenter[] => this.list
    const gauge: Gauge = new Gauge({
      name: 'quorate_datacenter_lag_seconds',
      help: 'How long ago the copy of its services was known to have all of them.',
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

  #marks(): Uint8Array[] {
    const { currentRevision } = this.#store
    const marks = this.#store.cursor(prefixRange(keyFromText(MARKS)), currentRevision)
    return marks
      .next(MARKS_MAX)
      .map(({ modRevision }) => decodeKeyValue(this.#store.record(modRevision)).value)
  }
}
