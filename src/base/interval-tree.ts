/**
 * Finds the intervals that contain a key, in O(log n + found). It is an AVL tree ordered by (start,
 * end). Each node stores the greatest end in its subtree, so a search skips subtrees that end too
 * early. Values with equal intervals share a node.
 *
 * Invariants: heights of siblings differ by at most 1; `maxEnd` is the greatest end in the subtree,
 * where undefined (no upper bound) is greater than any key; every node has a value.
 */

import { endsAfter } from './key-range.ts'
import type { Key } from './key.ts'

interface Node<T> {
  start: Key
  /** The first key after the interval, or undefined for no upper bound. */
  end: Key | undefined
  values: Set<T>
  left: Node<T> | undefined
  right: Node<T> | undefined
  height: number
  maxEnd: Key | undefined
}

export class IntervalTree<T> {
  #root: Node<T> | undefined
  #size: number

  constructor() {
    this.#root = undefined
    this.#size = 0
  }

  /** The number of (interval, value) pairs. */
  get size(): number {
    return this.#size
  }

  /** The number of levels, for tests. */
  get height(): number {
    return heightOf(this.#root)
  }

  /** Adds [start, end) with `value`. Returns false if that pair is already present. */
  add(start: Key, end: Key | undefined, value: T): boolean {
    const before = this.#size
    this.#root = this.#insert(this.#root, start, end, value)
    return this.#size > before
  }

  /** Returns false if the pair is not present. */
  delete(start: Key, end: Key | undefined, value: T): boolean {
    const before = this.#size
    this.#root = this.#remove(this.#root, start, end, value)
    return this.#size < before
  }

  /**
   * For each interval that contains `key`, in order, appends the live set of its values to `found`.
   */
  collect(key: Key, found: ReadonlySet<T>[]): void {
    collectFrom(this.#root, key, found)
  }

  /** Returns the values of the intervals that share a key with [start, end), in order. */
  overlapping(start: Key, end: Key | undefined): T[] {
    const found: T[] = []
    const visit = (node: Node<T> | undefined): void => {
      if (node === undefined || !endsAfter(node.maxEnd, start)) return
      visit(node.left)
      if (!endsAfter(end, node.start)) return
      if (endsAfter(node.end, start)) for (const value of node.values) found.push(value)
      visit(node.right)
    }
    visit(this.#root)
    return found
  }

  /** Returns all values, in the order of their intervals. */
  values(): T[] {
    const found: T[] = []
    const visit = (node: Node<T> | undefined): void => {
      if (node === undefined) return
      visit(node.left)
      for (const value of node.values) found.push(value)
      visit(node.right)
    }
    visit(this.#root)
    return found
  }

  #insert(node: Node<T> | undefined, start: Key, end: Key | undefined, value: T): Node<T> {
    if (node === undefined) {
      this.#size++
      const values = new Set([value])
      return { start, end, values, left: undefined, right: undefined, height: 1, maxEnd: end }
    }
    const order = compare(start, end, node)
    if (order === 0) {
      if (!node.values.has(value)) this.#size++
      node.values.add(value)
      return node
    }
    if (order < 0) node.left = this.#insert(node.left, start, end, value)
    else node.right = this.#insert(node.right, start, end, value)
    return balanced(node)
  }

  #remove(
    node: Node<T> | undefined,
    start: Key,
    end: Key | undefined,
    value: T,
  ): Node<T> | undefined {
    if (node === undefined) return undefined
    const order = compare(start, end, node)
    if (order < 0) node.left = this.#remove(node.left, start, end, value)
    else if (order > 0) node.right = this.#remove(node.right, start, end, value)
    else {
      if (!node.values.delete(value)) return node
      this.#size--
      if (node.values.size > 0) return node
      return withoutRoot(node)
    }
    return balanced(node)
  }
}

function compare<T>(start: Key, end: Key | undefined, node: Node<T>): number {
  if (start !== node.start) return start < node.start ? -1 : 1
  if (end === node.end) return 0
  return isGreaterEnd(end, node.end) ? 1 : -1
}

function isGreaterEnd(a: Key | undefined, b: Key | undefined): boolean {
  if (b === undefined) return false
  return a === undefined || a > b
}

function collectFrom<T>(node: Node<T> | undefined, key: Key, found: ReadonlySet<T>[]): void {
  if (node === undefined || !endsAfter(node.maxEnd, key)) return
  collectFrom(node.left, key, found)
  if (node.start > key) return
  if (endsAfter(node.end, key)) found.push(node.values)
  collectFrom(node.right, key, found)
}

/** Removes a subtree's root, replacing it with its in-order successor. */
function withoutRoot<T>({ left, right }: Node<T>): Node<T> | undefined {
  if (left === undefined) return right
  if (right === undefined) return left
  const { first, rest } = takeFirst(right)
  first.left = left
  first.right = rest
  return balanced(first)
}

function takeFirst<T>(node: Node<T>): { first: Node<T>; rest: Node<T> | undefined } {
  if (node.left === undefined) return { first: node, rest: node.right }
  const { first, rest } = takeFirst(node.left)
  node.left = rest
  return { first, rest: balanced(node) }
}

function heightOf<T>(node: Node<T> | undefined): number {
  return node === undefined ? 0 : node.height
}

function leaning<T>(node: Node<T>): number {
  return heightOf(node.left) - heightOf(node.right)
}

/** Rebalances a subtree, updates height and maxEnd, and returns its root. */
function balanced<T>(node: Node<T>): Node<T> {
  const { left, right } = node
  const lean = heightOf(left) - heightOf(right)
  if (lean > 1 && left !== undefined) {
    return rotateRight(node, leaning(left) < 0 ? rotateLeft(left, left.right) : left)
  }
  if (lean < -1 && right !== undefined) {
    return rotateLeft(node, leaning(right) > 0 ? rotateRight(right, right.left) : right)
  }
  return updated(node)
}

/** `top` acts as the node's left child, and becomes the new root. */
function rotateRight<T>(node: Node<T>, top: Node<T> | undefined): Node<T> {
  if (top === undefined) return updated(node)
  node.left = top.right
  top.right = updated(node)
  return updated(top)
}

function rotateLeft<T>(node: Node<T>, top: Node<T> | undefined): Node<T> {
  if (top === undefined) return updated(node)
  node.right = top.left
  top.left = updated(node)
  return updated(top)
}

function updated<T>(node: Node<T>): Node<T> {
  const { left, right } = node
  node.height = 1 + Math.max(heightOf(left), heightOf(right))
  node.maxEnd = node.end
  if (left !== undefined && isGreaterEnd(left.maxEnd, node.maxEnd)) node.maxEnd = left.maxEnd
  if (right !== undefined && isGreaterEnd(right.maxEnd, node.maxEnd)) node.maxEnd = right.maxEnd
  return node
}
