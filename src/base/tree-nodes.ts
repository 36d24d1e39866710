/**
 * The nodes of an ordered map (ordered-map.ts) and the operations on a single node: search, insert,
 * remove and split. The map maintains the relations between nodes.
 */

import type { Key } from './key.ts'
import { PackedKeys } from './packed-keys.ts'

export const NODE_KEYS_MAX = 64
/** A key's slot for its value, with its share of spare slots and of the nodes. */
export const SLOT_BYTES = 16
/** An unpacked key also has a string's header and padding, and a second slot. */
export const STRING_BYTES = 32
/**
 * The usable part of a page of V8's heap. An object of over 128 KiB gets a page of its own size.
 */
const PAGE_BYTES = 250 * 1024
export const WASTEFUL_KEY_BYTES = 16 * 1024

export interface ValueMeasure<V> {
  live(value: V): boolean
  /** Never goes down for a key while it is in the map. */
  stamp(value: V): number
  /** Returns the replacement for a live value that is number `ordinal` in a sweep at `stamp`. */
  swept(value: V, stamp: number, ordinal: number): V
}

/** A sweep that covers live values of a node but has not been applied to them yet. */
export interface Mark {
  readonly stamp: number
  /** The ordinal of the first value that it covers in this node. */
  readonly ordinal: number
  /** The keys that it covers. If absent, it covers all values that were live at the time. */
  readonly chosen?: ChosenKeys
}

/** A slice of a sorted list of keys. */
export interface ChosenKeys {
  readonly list: readonly Key[]
  readonly from: number
  readonly to: number
}

export class Leaf<V> {
  readonly keys: Key[]
  readonly values: V[]
  /** Oldest first. */
  marks: Mark[] | undefined

  constructor(keys: Key[], values: V[]) {
    this.keys = keys
    this.values = values
    this.marks = undefined
  }

  at(position: number): Key {
    return this.keys[position]!
  }

  isAt(position: number, key: Key): boolean {
    return this.keys[position] === key
  }

  lowerBound(key: Key): number {
    return lowerBound(this.keys, key)
  }

  insert(position: number, key: Key, value: V): void {
    insertAt(this.keys, position, key)
    insertAt(this.values, position, value)
  }
}

export class PackedLeaf<V> {
  keys: PackedKeys
  readonly values: V[]
  marks: Mark[] | undefined

  constructor(keys: PackedKeys, values: V[]) {
    this.keys = keys
    this.values = values
    this.marks = undefined
  }

  at(position: number): Key {
    return this.keys.at(position)
  }

  isAt(position: number, key: Key): boolean {
    return this.keys.isAt(position, key)
  }

  lowerBound(key: Key): number {
    return this.keys.lowerBound(key)
  }

  insert(position: number, key: Key, value: V): void {
    this.keys = this.keys.with(position, key)
    insertAt(this.values, position, value)
  }
}

export class Branch<V> {
  readonly keys: Key[]
  readonly children: Node<V>[]
  readonly live: number[]
  readonly newest: number[]
  marks: Mark[] | undefined

  constructor(keys: Key[], children: Node<V>[], live: number[], newest: number[]) {
    this.keys = keys
    this.children = children
    this.live = live
    this.newest = newest
    this.marks = undefined
  }
}

export type Node<V> = Leaf<V> | PackedLeaf<V> | Branch<V>

/** The first position from `first` on whose key is >= key. */
export function lowerBound(keys: readonly Key[], key: Key, first = 0, end = keys.length): number {
  let low = first
  let high = end
  while (low < high) {
    const middle = (low + high) >>> 1
    if (keys[middle]! < key) low = middle + 1
    else high = middle
  }
  return low
}

/** The child that holds `key`: the last whose lower bound is <= key. */
export function childSlot(keys: readonly Key[], key: Key): number {
  let low = 1
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (keys[middle]! <= key) low = middle + 1
    else high = middle
  }
  return low - 1
}

export function insertAt<T>(items: T[], position: number, item: T): void {
  items.push(item)
  for (let i = items.length - 1; i > position; i--) items[i] = items[i - 1]!
  items[position] = item
}

export function removeAt<T>(items: T[], position: number): void {
  for (let i = position + 1; i < items.length; i++) items[i - 1] = items[i]!
  items.pop()
}

export function append<T>(items: T[], more: readonly T[]): void {
  for (let i = 0; i < more.length; i++) items.push(more[i]!)
}

function sum(numbers: readonly number[]): number {
  let total = 0
  for (let i = 0; i < numbers.length; i++) total += numbers[i]!
  return total
}

function largest(numbers: readonly number[]): number {
  let result = -Infinity
  for (let i = 0; i < numbers.length; i++) if (numbers[i]! > result) result = numbers[i]!
  return result
}

export function liveOf<V>(node: Node<V>, measure: ValueMeasure<V>): number {
  if (node instanceof Branch) return sum(node.live)
  let live = 0
  for (const value of node.values) if (measure.live(value)) live++
  return live
}

export function newestOf<V>(node: Node<V>, measure: ValueMeasure<V>): number {
  if (node instanceof Branch) return largest(node.newest)
  let newest = -Infinity
  for (const value of node.values) {
    const stamp = measure.stamp(value)
    if (stamp > newest) newest = stamp
  }
  return newest
}

/** Recomputes the aggregates of the child at `slot`. */
export function setAggregates<V>(branch: Branch<V>, slot: number, measure: ValueMeasure<V>): void {
  const child = branch.children[slot]!
  branch.live[slot] = liveOf(child, measure)
  branch.newest[slot] = newestOf(child, measure)
}

export function removeChild<V>(branch: Branch<V>, slot: number): void {
  removeAt(branch.keys, slot)
  removeAt(branch.children, slot)
  removeAt(branch.live, slot)
  removeAt(branch.newest, slot)
}

export function unpacked<V>(leaf: Leaf<V> | PackedLeaf<V>): Leaf<V> {
  return leaf instanceof Leaf ? leaf : new Leaf(leaf.keys.all(), leaf.values)
}

export function packed<V>(leaf: Leaf<V>): PackedLeaf<V> {
  return new PackedLeaf(PackedKeys.of(leaf.keys), leaf.values)
}

/** Returns a key's share of the unusable end of its page, which holds only two keys of 90 kB. */
export function pageWasteBytes(length: number): number {
  if (length < WASTEFUL_KEY_BYTES || length > 128 * 1024) return 0
  return Math.floor(PAGE_BYTES / Math.floor(PAGE_BYTES / length)) - length
}

/** Returns the memory that a leaf saves by being packed. */
export function savedBytes<V>(leaf: Leaf<V> | PackedLeaf<V>): number {
  if (leaf instanceof Leaf) return 0
  const { length, keyBytes, prefix, text } = leaf.keys
  return keyBytes + length * STRING_BYTES - prefix.length - text.length
}

export function splitLeaf<V>(leaf: Leaf<V>, inserted: number): Leaf<V> {
  const at = splitPoint(leaf.keys.length, inserted)
  return new Leaf(leaf.keys.splice(at), leaf.values.splice(at))
}

/** Ascending inserts leave full nodes behind; other inserts split a node in half. */
function splitPoint(length: number, inserted: number): number {
  return inserted === length - 1 ? length - 1 : length >>> 1
}

export function splitBranch<V>(branch: Branch<V>, inserted: number): Branch<V> {
  const at = splitPoint(branch.keys.length, inserted)
  return new Branch(
    branch.keys.splice(at),
    branch.children.splice(at),
    branch.live.splice(at),
    branch.newest.splice(at),
  )
}
