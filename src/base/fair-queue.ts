/** A queue that serves its owners in turn, and each owner's items in order. */
export class FairQueue<Owner, Item> {
  /** The owner whose turn is next comes first. No set is empty. */
  readonly #items = new Map<Owner, Set<Item>>()
  #size = 0

  get size(): number {
    return this.#size
  }

  owners(): Iterable<Owner> {
    return this.#items.keys()
  }

  itemsOf(owner: Owner): Item[] {
    return [...(this.#items.get(owner) ?? [])]
  }

  has(owner: Owner): boolean {
    return this.#items.has(owner)
  }

  add(owner: Owner, item: Item): void {
    this.#items.set(owner, (this.#items.get(owner) ?? new Set()).add(item))
    this.#size++
  }

  delete(owner: Owner, item: Item): void {
    const items = this.#items.get(owner)
    if (items?.delete(item) !== true) return
    this.#size--
    if (items.size === 0) this.#items.delete(owner)
  }

  /** Takes the next item. An owner whose first item `isReady` rejects keeps its place. */
  take(isReady?: (owner: Owner, item: Item) => boolean): Item | undefined {
    for (const [owner, items] of this.#items) {
      const [item] = items
      if (isReady?.(owner, item as Item) === false) continue
      this.delete(owner, item as Item)
      if (this.#items.delete(owner)) this.#items.set(owner, items)
      return item
    }
    return undefined
  }
}
