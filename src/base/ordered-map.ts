/**
 * A sorted map with string keys that tracks, for every subtree, the number of live values and the
 * newest stamp. A `Measure` defines both; the MVCC index uses "not deleted" and "the main revision
 * of the last change".
 *
 * It is a B+ tree. A branch keeps its children's aggregates beside them, so that counting reads
 * one array per level and a write of an existing key touches one slot per level:
 *
 *     Branch  keys      ['',  'f',  'q']     lower bound of each child, the first one unbounded
 *             children  [ •    •     • ]
 *             live      [ 41   60    12]
 *             newest    [ 907  812   915]
 *
 * Invariants: keys ascend; a child's keys lie in [keys[i], keys[i + 1]); all leaves have the same
 * depth; live and newest are exact; only the root may be empty. A node that shrinks merges with a
 * neighbor when both fit into one.
 *
 * In a large map the keys of most leaves are packed into one string. A deletion unpacks its leaf
 * until the next deletion in another packed leaf.
 */

import { assert } from './assert.ts'
import { EMPTY_KEY, type Key } from './key.ts'
import { PackedKeys } from './packed-keys.ts'
import { checkNode } from './tree-check.ts'
import {
  append,
  Branch,
  childSlot,
  insertAt,
  Leaf,
  liveOf,
  type ValueMeasure,
  newestOf,
  type Node,
  NODE_KEYS_MAX,
  packed,
  PackedLeaf,
  pageWasteBytes,
  removeAt,
  removeChild,
  savedBytes,
  setAggregates,
  SLOT_BYTES,
  splitBranch,
  splitLeaf,
  STRING_BYTES,
  unpacked,
  WASTEFUL_KEY_BYTES,
} from './tree-nodes.ts'
import { childAt, sweepNode, sweepNodeKeys } from './tree-sweeps.ts'
import {
  changedSizeOf,
  countNode,
  keysOfNode,
  nthLastOfNode,
  walkChanged,
  walkNewest,
  walkNode,
} from './tree-walks.ts'

/** A node with fewer keys than this tries to merge with a neighbor. */
const NODE_KEYS_MIN = 16
/** The largest merged node. It leaves room so that the next insert does not split it again. */
const MERGED_KEYS_MAX = 48
/** Maps of at least this size pack their keys, which saves memory but slows reads. */
const PACKED_SIZE_MIN = 1_000_000

/** Consecutive keys with their values. Valid until the map changes. */
export interface Run<V> {
  readonly keys: PackedKeys
  readonly values: readonly V[]
  /** Where the next run begins; undefined after the last key. */
  readonly next: Key | undefined
}

/** A run whose values array is not shared. */
export interface OwnedRun<V> {
  readonly keys: PackedKeys
  readonly values: V[]
}

export class OrderedMap<V> {
  readonly #measure: ValueMeasure<V>
  readonly #packedSizeMin: number
  #root: Node<V>
  #size: number
  #liveCount: number
  #keyBytes = 0
  #savedBytes = 0
  #wastedBytes = 0
  /** The key whose deletion last unpacked a leaf. */
  #unpackedAt: Key | undefined
  // Where the last `locate` ended: the branches from the root down with the slot taken in each,
  // the leaf, and the position in it. Kept in fields so that a put allocates nothing.
  readonly #path: Branch<V>[]
  readonly #slots: number[]
  #depth: number
  #leaf: Leaf<V> | PackedLeaf<V>
  #position: number
  #found: boolean
  #locatedKey: Key | undefined

  constructor(measure: ValueMeasure<V>, packedSizeMin = PACKED_SIZE_MIN) {
    this.#measure = measure
    this.#packedSizeMin = packedSizeMin
    const leaf = new Leaf<V>([], [])
    this.#root = leaf
    this.#size = 0
    this.#liveCount = 0
    this.#path = []
    this.#slots = []
    this.#depth = 0
    this.#leaf = leaf
    this.#position = 0
    this.#found = false
    this.#locatedKey = undefined
  }

  get size(): number {
    return this.#size
  }

  get liveCount(): number {
    return this.#liveCount
  }

  /** The total length of the keys. */
  get keyBytes(): number {
    return this.#keyBytes
  }

  /**
   * Returns the map's memory, given that of its values. It is at least that of the unpacked keys
   * which a map holds while it is filled, so that the same keys fit into the same memory again.
   */
  heapBytesWith(valueBytes: number): number {
    const extraBytes = this.#wastedBytes + this.#size * (SLOT_BYTES + STRING_BYTES)
    const unpackedBytes = valueBytes + this.#keyBytes + extraBytes
    const unpackedShare = Math.min(1, this.#packedSizeMin / (this.#size || 1))
    return Math.max(unpackedBytes - this.#savedBytes, unpackedBytes * unpackedShare)
  }

  /**
   * Returns the map's own string for `key` if it has one, so that the caller need not keep a copy.
   */
  shared(key: Key): Key | undefined {
    this.locate(key)
    this.#locatedKey = undefined
    return this.#found && this.#leaf instanceof Leaf ? this.#leaf.at(this.#position) : undefined
  }

  /** Packs all leaves if the map is large, and returns whether it is. */
  packIfLarge(): boolean {
    if (this.#size < this.#packedSizeMin) return false
    for (let next: Key | undefined = EMPTY_KEY; next !== undefined;) next = this.runFrom(next).next
    return true
  }

  get(key: Key): V | undefined {
    let node = this.#root
    while (node instanceof Branch) node = childAt(node, childSlot(node.keys, key), this.#measure)
    const position = node.lowerBound(key)
    return node.isAt(position, key) ? node.values[position] : undefined
  }

  set(key: Key, value: V): void {
    const old = this.locate(key)
    this.place(value, old !== undefined && this.#measure.live(old))
  }

  /**
   * Returns the value of `key`, and remembers its position for an immediately following `place`.
   */
  locate(key: Key): V | undefined {
    let node = this.#root
    let depth = 0
    while (node instanceof Branch) {
      const slot = childSlot(node.keys, key)
      this.#path[depth] = node
      this.#slots[depth] = slot
      depth++
      node = childAt(node, slot, this.#measure)
    }
    this.#depth = depth
    this.#leaf = node
    this.#position = node.lowerBound(key)
    this.#found = node.isAt(this.#position, key)
    this.#locatedKey = key
    return this.#found ? node.values[this.#position] : undefined
  }

  /**
   * Stores `value` under the key that was located last, without a second search. The old value
   * may have been changed in place and passed again, so the caller says whether it was live.
   */
  place(value: V, wasLive: boolean): void {
    const key = this.#locatedKey
    assert(key !== undefined, 'place without locate')
    this.#locatedKey = undefined
    const gained = (this.#measure.live(value) ? 1 : 0) - (wasLive ? 1 : 0)
    const stamp = this.#measure.stamp(value)
    this.#notePath(gained, stamp)
    if (this.#found) {
      this.#leaf.values[this.#position] = value
      return
    }
    this.#size++
    this.#keyBytes += key.length
    this.#wastedBytes += pageWasteBytes(key.length)
    this.#savedBytes -= savedBytes(this.#leaf)
    this.#leaf.insert(this.#position, key, value)
    this.#savedBytes += savedBytes(this.#leaf)
    if (this.#leaf.keys.length > NODE_KEYS_MAX) this.#splitLeaf()
  }

  /** Returns whether the key was there. */
  delete(key: Key): boolean {
    const value = this.locate(key)
    this.#locatedKey = undefined
    if (!this.#found) return false
    const lost = this.#measure.live(value as V) ? 1 : 0
    const wasPacked = this.#leaf instanceof PackedLeaf
    const leaf = this.#unpacked()
    removeAt(leaf.keys, this.#position)
    removeAt(leaf.values, this.#position)
    this.#size--
    this.#keyBytes -= key.length
    this.#wastedBytes -= pageWasteBytes(key.length)
    this.#liveCount -= lost
    this.#refreshPath(this.#measure.stamp(value as V), lost)
    this.#mergePath()
    if (wasPacked) this.#packPrevious(key)
    return true
  }

  /**
   * Marks all live values in [start, end) as swept (see `Measure.swept`) and returns their number.
   * `stamp` must be the newest in the map; `ordinal` numbers the first value.
   */
  sweep(start: Key | undefined, end: Key | undefined, stamp: number, ordinal = 0): number {
    const count = sweepNode(this.#root, start, end, { stamp, ordinal }, this.#measure)
    this.#liveCount -= count
    return count
  }

  /** Like `sweep`, for these sorted, live keys. The list must not change afterwards. */
  sweepKeys(keys: readonly Key[], stamp: number): void {
    const chosen = { list: keys, from: 0, to: keys.length }
    sweepNodeKeys(this.#root, chosen, { stamp, ordinal: 0 }, this.#measure)
    this.#liveCount -= keys.length
  }

  /**
   * Counts the values in [start, end) that were live at `stamp`. Subtrees unchanged since then use
   * their live count; in the others, `liveAt` is called for each value.
   */
  countLive(
    start: Key | undefined,
    end: Key | undefined,
    stamp: number,
    liveAt: (value: V, stamp: number) => boolean,
  ): number {
    return countNode(this.#root, start, end, stamp, liveAt, this.#measure)
  }

  /** Returns one of the keys that `countLive` counts: the last for a `rank` of 1, and so on. */
  nthLast(
    start: Key | undefined,
    end: Key | undefined,
    stamp: number,
    rank: number,
    liveAt: (value: V, stamp: number) => boolean,
  ): Key | undefined {
    const found = nthLastOfNode(this.#root, start, end, stamp, rank, liveAt, this.#measure)
    return typeof found === 'number' ? undefined : found
  }

  /**
   * Visits entries in [start, end) in key order until `visit` returns false. With `stamp`, skips
   * subtrees that have no live values and have not changed since. The map must not change during
   * the walk.
   */
  ascend(
    start: Key | undefined,
    end: Key | undefined,
    visit: (key: Key, value: V) => boolean,
    stamp = -Infinity,
  ): void {
    walkNode(this.#root, start, end, visit, stamp, this.#measure)
  }

  /** Like `ascend`, but visits only the values whose stamp is above `after`, live or not. */
  ascendChanged(
    start: Key,
    end: Key | undefined,
    after: number,
    visit: (key: Key, value: V) => boolean,
  ): void {
    walkChanged(this.#root, start, end, after, visit, this.#measure)
  }

  /** Returns the number of keys in the leaves that `ascendChanged` would enter. */
  changedSize(start: Key, end: Key | undefined, after: number): number {
    return changedSizeOf(this.#root, start, end, after)
  }

  /** Returns the keys of all live values in order, four times as fast as visiting each. */
  liveKeys(): Key[] {
    return keysOfNode(this.#root, this.#liveCount, this.#measure).slice()
  }

  /**
   * Visits the entries in [start, end) with a stamp of at least `floor()`, newest subtree first and
   * the last of equals first. The visitor may raise the floor to skip the rest. Subtrees without
   * live values are skipped unless `includesDead`. The map must not change during the walk.
   */
  visitNewest(
    start: Key | undefined,
    end: Key | undefined,
    floor: () => number,
    visit: (key: Key, value: V) => void,
    includesDead = true,
  ): void {
    walkNewest(this.#root, start, end, floor, visit, includesDead, this.#measure)
  }

  /**
   * Returns the keys of one leaf from `start` on. The map may change between calls, and a walk
   * still sees each surviving key once. In a large map this leaves the leaf packed.
   */
  runFrom(start: Key): Run<V> {
    this.locate(start)
    this.#locatedKey = undefined
    const leaf = this.#leaf
    const next = this.#nextLeafKey()
    if (this.#position > 0) {
      const { keys, values } = unpacked(leaf)
      const rest = PackedKeys.of(keys.slice(this.#position))
      return { keys: rest, values: values.slice(this.#position), next }
    }
    if (leaf instanceof PackedLeaf) return { keys: leaf.keys, values: leaf.values, next }
    const keys = PackedKeys.of(leaf.keys)
    if (this.#size >= this.#packedSizeMin) this.#replaceLeaf(new PackedLeaf(keys, leaf.values))
    return { keys, values: leaf.values, next }
  }

  /**
   * Appends a run from `runFrom` after all existing keys, and takes ownership of its values. `size`
   * is the map's final size.
   */
  append({ keys, values }: OwnedRun<V>, size: number): void {
    if (keys.length === 0) return
    const isPacked = size >= this.#packedSizeMin
    const leaf = isPacked ? new PackedLeaf(keys, values) : new Leaf(keys.all(), values)
    this.locate(leaf.at(0))
    this.#locatedKey = undefined
    assert(this.#position === this.#leaf.keys.length, 'appended keys come last')
    this.#notePath(liveOf(leaf, this.#measure), newestOf(leaf, this.#measure))
    if (this.#size === 0) this.#replaceLeaf(leaf)
    else this.#addAfterLeaf(leaf)
    this.#size += keys.length
    this.#keyBytes += keys.keyBytes
    if (keys.keyBytes < WASTEFUL_KEY_BYTES) return
    for (let i = 0; i < keys.length; i++) this.#wastedBytes += pageWasteBytes(leaf.at(i).length)
  }

  /** Asserts every invariant of the tree, in time linear in its size. For tests. */
  verify(): void {
    const totals = checkNode(this.#root, undefined, undefined, this.#measure, true)
    assert(totals.size === this.#size, 'size is exact', { counted: totals.size, kept: this.#size })
    assert(totals.live === this.#liveCount, 'live count is exact')
    let keyBytes = 0
    this.ascend(undefined, undefined, (key) => {
      keyBytes += key.length
      return true
    })
    assert(keyBytes === this.#keyBytes, 'the length of the keys is exact')
    assert(totals.saved === this.#savedBytes, 'the memory that packing saves is exact')
  }

  /** In a large map both halves are packed, except a new last leaf, where ascending inserts go. */
  #splitLeaf(): void {
    const left = unpacked(this.#leaf)
    const right = splitLeaf(left, this.#position)
    const isLarge = this.#size >= this.#packedSizeMin
    this.#replaceLeaf(isLarge ? packed(left) : left)
    this.#addAfterLeaf(isLarge && right.keys.length > 1 ? packed(right) : right)
  }

  /** Unpacks the located leaf, so that a key can be removed. */
  #unpacked(): Leaf<V> {
    if (this.#leaf instanceof Leaf) return this.#leaf
    const leaf = unpacked(this.#leaf)
    this.#replaceLeaf(leaf)
    return leaf
  }

  /** Otherwise, deleting one key in fifty would unpack the whole map. */
  #packPrevious(deleted: Key): void {
    const previous = this.#unpackedAt
    this.#unpackedAt = deleted
    if (previous === undefined || this.#size < this.#packedSizeMin) return
    this.locate(previous)
    this.#locatedKey = undefined
    if (this.#leaf instanceof Leaf) this.#replaceLeaf(packed(this.#leaf))
  }

  #replaceLeaf(leaf: Leaf<V> | PackedLeaf<V>): void {
    this.#savedBytes += savedBytes(leaf) - savedBytes(this.#leaf)
    this.#leaf = leaf
    if (this.#depth === 0) this.#root = leaf
    else this.#path[this.#depth - 1]!.children[this.#slots[this.#depth - 1]!] = leaf
  }

  #addAfterLeaf(added: Leaf<V> | PackedLeaf<V>): void {
    this.#savedBytes += savedBytes(added)
    let right: Node<V> = added
    let left: Node<V> = this.#leaf
    let separator = added.at(0)
    for (let level = this.#depth - 1; level >= 0; level--) {
      const branch = this.#path[level]!
      const slot = this.#slots[level]!
      setAggregates(branch, slot, this.#measure)
      insertAt(branch.keys, slot + 1, separator)
      insertAt<Node<V>>(branch.children, slot + 1, right)
      insertAt(branch.live, slot + 1, 0)
      insertAt(branch.newest, slot + 1, 0)
      setAggregates(branch, slot + 1, this.#measure)
      if (branch.keys.length <= NODE_KEYS_MAX) return
      right = splitBranch(branch, slot + 1)
      left = branch
      separator = right.keys[0]!
    }
    const first = left instanceof Branch ? left.keys[0]! : left.at(0)
    const root = new Branch<V>([first, separator], [left, right], [0, 0], [0, 0])
    setAggregates(root, 0, this.#measure)
    setAggregates(root, 1, this.#measure)
    this.#root = root
  }

  /** Returns the lower bound of the leaf after the located one. */
  #nextLeafKey(): Key | undefined {
    for (let level = this.#depth - 1; level >= 0; level--) {
      const next = this.#path[level]!.keys[this.#slots[level]! + 1]
      if (next !== undefined) return next
    }
    return undefined
  }

  /** Updates the aggregates after something with `stamp` was added at the located leaf. */
  #notePath(liveGained: number, stamp: number): void {
    for (let level = 0; level < this.#depth; level++) {
      const branch = this.#path[level]!
      const slot = this.#slots[level]!
      if (liveGained !== 0) branch.live[slot] = branch.live[slot]! + liveGained
      if (stamp > branch.newest[slot]!) branch.newest[slot] = stamp
    }
    this.#liveCount += liveGained
  }

  /** Updates the aggregates after an entry with `stamp` was removed from the located leaf. */
  #refreshPath(stamp: number, liveLost: number): void {
    for (let level = this.#depth - 1; level >= 0; level--) {
      const branch = this.#path[level]!
      const slot = this.#slots[level]!
      branch.live[slot] = branch.live[slot]! - liveLost
      if (branch.newest[slot] === stamp)
        branch.newest[slot] = newestOf(branch.children[slot]!, this.#measure)
    }
  }

  /** After a delete: drops nodes that became empty, merges those that became small. */
  #mergePath(): void {
    for (let level = this.#depth - 1; level >= 0; level--) {
      const branch = this.#path[level]!
      const slot = this.#slots[level]!
      const keyCount = branch.children[slot]!.keys.length
      if (keyCount >= NODE_KEYS_MIN) break
      if (keyCount === 0) removeChild(branch, slot)
      else if (!this.#maybeMerge(branch, slot)) this.#maybeMerge(branch, slot - 1)
    }
    while (this.#root instanceof Branch && this.#root.children.length < 2) {
      this.#root =
        this.#root.children.length === 0
          ? new Leaf<V>([], [])
          : childAt(this.#root, 0, this.#measure)
    }
  }

  /** Merges the children at `slot` and `slot + 1` into one when they fit. */
  #maybeMerge(branch: Branch<V>, slot: number): boolean {
    if (slot < 0 || slot + 1 >= branch.children.length) return false
    const left = childAt(branch, slot, this.#measure)
    const right = childAt(branch, slot + 1, this.#measure)
    if (left.keys.length + right.keys.length > MERGED_KEYS_MAX) return false
    if (left instanceof Branch && right instanceof Branch) {
      // The lower bound of the right node's first child may have gone stale in the node itself.
      right.keys[0] = branch.keys[slot + 1]!
      append(left.children, right.children)
      append(left.live, right.live)
      append(left.newest, right.newest)
      append(left.keys, right.keys)
    } else if (!(left instanceof Branch) && !(right instanceof Branch)) {
      this.#savedBytes -= savedBytes(left) + savedBytes(right)
      const merged = unpacked(left)
      append(merged.keys, unpacked(right).keys)
      append(merged.values, right.values)
      branch.children[slot] = merged
    }
    branch.live[slot] = branch.live[slot]! + branch.live[slot + 1]!
    branch.newest[slot] = Math.max(branch.newest[slot]!, branch.newest[slot + 1]!)
    removeChild(branch, slot + 1)
    return true
  }
}
