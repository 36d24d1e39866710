/** A backup place, and the mount through which one machine sees it. */

import { readFileSync } from 'node:fs'
import { PLACE_RECORD } from '../../../../src/backup/place-record.ts'
import { MemoryStore } from '../../../backup/memory-store.ts'
import type { DrillProcess } from './process.ts'
import type { Stage } from './stage.ts'

export type PlaceKind = 'folder' | 'bucket'

export class Place extends MemoryStore {
  readonly kind: PlaceKind

  constructor(stage: Stage, kind: PlaceKind, files = new Map<string, Buffer>()) {
    super(stage.scratch, files)
    this.kind = kind
    this.writeIntervalMs = kind === 'bucket' ? 5000 : 500
  }

  /** Keeps `files` in the order of their age. */
  override write(name: string, bytes: Uint8Array): Promise<void> {
    this.files.delete(name)
    return super.write(name, bytes)
  }
}

export class Mount {
  place: Place
  /** The folder on which the place is mounted. It is empty, unless the backup has moved from there. */
  point: Place
  isMounted = true
  /** Every call fails. */
  isFailing = false

  constructor(stage: Stage, place: Place) {
    this.place = place
    this.point = new Place(stage, place.kind)
  }

  get visible(): Place {
    return this.isMounted ? this.place : this.point
  }
}

export interface PlaceChange {
  readonly place: Place
  readonly name: string
  /** Undefined for a removal. */
  readonly bytes: Buffer | undefined
  /** The local file of a snapshot. */
  readonly path?: string
}

/** One process's view of its mount. Each call takes time, so disasters strike between two of them. */
export class MountedStore extends MemoryStore {
  readonly #stage: Stage
  readonly #mount: Mount
  readonly #process: DrillProcess
  readonly #onChange: (change: PlaceChange) => void
  /** The place in which the process has last looked for the record. */
  #checked: Place | undefined

  constructor(
    stage: Stage,
    mount: Mount,
    process: DrillProcess,
    onChange: (change: PlaceChange) => void,
  ) {
    super(stage.scratch)
    this.#stage = stage
    this.#mount = mount
    this.#process = process
    this.#onChange = onChange
    this.writeIntervalMs = mount.place.writeIntervalMs
  }

  override async list(prefix?: string): ReturnType<Place['list']> {
    return (await this.#reach()).list(prefix)
  }

  override async has(name: string): Promise<boolean> {
    return (await this.#reach()).has(name)
  }

  override async read(name: string): Promise<Buffer> {
    const place = await this.#reach()
    if (name === PLACE_RECORD) this.#checked = place
    return place.read(name)
  }

  override write(name: string, bytes: Uint8Array): Promise<void> {
    return this.#put({ name, bytes: Buffer.from(bytes) })
  }

  override store(name: string, path: string): Promise<void> {
    return this.#put({ name, bytes: readFileSync(path), path })
  }

  override async remove(name: string): Promise<boolean> {
    const place = await this.#reach()
    this.#onChange({ place, name, bytes: undefined })
    return place.remove(name)
  }

  async #put(file: Omit<PlaceChange, 'place'> & { readonly bytes: Buffer }): Promise<void> {
    const wasMounted = this.#checked === this.#mount.place
    const place = await this.#reach()
    // No check can stop a file whose mount goes away while it is written. It is not part of the backup.
    const isStray = wasMounted && place === this.#mount.point
    if (isStray) this.#checked = undefined
    else this.#onChange({ ...file, place })
    await place.write(file.name, file.bytes)
  }

  async #reach(): Promise<Place> {
    const meanMs = this.#mount.place.kind === 'bucket' ? 30 : 3
    await this.#process.sleep(this.#stage.noise.exponential(meanMs))
    if (this.#mount.isFailing) throw new Error('input/output error')
    return this.#mount.visible
  }
}
