/** The revisions that readers hold, which keep a compaction from deleting their records. */

/** Keeps history at and above a revision readable until released. */
export interface Pin {
  readonly revision: number
  /** May be called more than once. */
  release(): void
}

export class Pins {
  readonly #held = new Set<Pin>()

  get isEmpty(): boolean {
    return this.#held.size === 0
  }

  add(revision: number): Pin {
    const pin = { revision, release: () => void this.#held.delete(pin) }
    this.#held.add(pin)
    return pin
  }

  hasBelow(revision: number): boolean {
    for (const pin of this.#held) if (pin.revision < revision) return true
    return false
  }
}
