/**
 * Walks over the nodes of an ordered map; ordered-map.ts describes each. A subtree is skipped when
 * its parent's aggregates are enough.
 */

import type { Key } from './key.ts'
import { Branch, childSlot, type ValueMeasure, type Node, unpacked } from './tree-nodes.ts'
import { childAt } from './tree-sweeps.ts'

export function countNode<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  stamp: number,
  liveAt: (value: V, stamp: number) => boolean,
  measure: ValueMeasure<V>,
): number {
  let total = 0
  if (!(node instanceof Branch)) {
    const last = end === undefined ? node.keys.length : node.lowerBound(end)
    for (let i = start === undefined ? 0 : node.lowerBound(start); i < last; i++) {
      if (liveAt(node.values[i]!, stamp)) total++
    }
    return total
  }
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  for (let i = first; i <= last; i++) {
    const childStart = i === first ? start : undefined
    const childEnd = i === last ? end : undefined
    const whole = childStart === undefined && childEnd === undefined
    if (whole && node.newest[i]! <= stamp) total += node.live[i]!
    else total += countNode(childAt(node, i, measure), childStart, childEnd, stamp, liveAt, measure)
  }
  return total
}

/** Returns the key if the node has it, and otherwise its rank among the keys before the node. */
export function nthLastOfNode<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  stamp: number,
  rank: number,
  liveAt: (value: V, stamp: number) => boolean,
  measure: ValueMeasure<V>,
): Key | number {
  if (!(node instanceof Branch)) {
    const first = start === undefined ? 0 : node.lowerBound(start)
    for (let i = (end === undefined ? node.keys.length : node.lowerBound(end)) - 1; i >= first; i--)
      if (liveAt(node.values[i]!, stamp) && --rank === 0) return node.at(i)
    return rank
  }
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  for (let i = last; i >= first; i--) {
    const from = i === first ? start : undefined
    const to = i === last ? end : undefined
    const isCounted = from === undefined && to === undefined && node.newest[i]! <= stamp
    const found =
      isCounted && node.live[i]! < rank
        ? rank - node.live[i]!
        : nthLastOfNode(childAt(node, i, measure), from, to, stamp, rank, liveAt, measure)
    if (typeof found !== 'number') return found
    rank = found
  }
  return rank
}

/** The result may be the node's own array. */
export function keysOfNode<V>(
  node: Node<V>,
  live: number,
  measure: ValueMeasure<V>,
): readonly Key[] {
  if (live === 0) return []
  if (node instanceof Branch) {
    const parts = node.live.map((inside, i) =>
      keysOfNode(childAt(node, i, measure), inside, measure),
    )
    return ([] as Key[]).concat(...parts)
  }
  const { keys } = unpacked(node)
  if (live === keys.length) return keys
  return keys.filter((_, i) => measure.live(node.values[i]!))
}

export function walkNode<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  visit: (key: Key, value: V) => boolean,
  stamp: number,
  measure: ValueMeasure<V>,
): boolean {
  if (!(node instanceof Branch)) {
    const last = end === undefined ? node.keys.length : node.lowerBound(end)
    for (let i = start === undefined ? 0 : node.lowerBound(start); i < last; i++) {
      if (!visit(node.at(i), node.values[i]!)) return false
    }
    return true
  }
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  for (let i = first; i <= last; i++) {
    if (node.live[i] === 0 && node.newest[i]! <= stamp) continue
    const childStart = i === first ? start : undefined
    const childEnd = i === last ? end : undefined
    if (!walkNode(childAt(node, i, measure), childStart, childEnd, visit, stamp, measure))
      return false
  }
  return true
}

export function walkChanged<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  after: number,
  visit: (key: Key, value: V) => boolean,
  measure: ValueMeasure<V>,
): boolean {
  if (!(node instanceof Branch)) {
    const last = end === undefined ? node.keys.length : node.lowerBound(end)
    for (let i = start === undefined ? 0 : node.lowerBound(start); i < last; i++) {
      const value = node.values[i]!
      if (measure.stamp(value) > after && !visit(node.at(i), value)) return false
    }
    return true
  }
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  for (let i = first; i <= last; i++) {
    if (node.newest[i]! <= after) continue
    const from = i === first ? start : undefined
    const to = i === last ? end : undefined
    if (!walkChanged(childAt(node, i, measure), from, to, after, visit, measure)) return false
  }
  return true
}

/** Ignores pending sweeps, because applying them would cost more than the estimate is worth. */
export function changedSizeOf<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  after: number,
): number {
  if (!(node instanceof Branch)) return node.values.length
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  let size = 0
  for (let i = first; i <= last; i++) {
    if (node.newest[i]! <= after) continue
    const from = i === first ? start : undefined
    size += changedSizeOf(node.children[i]!, from, i === last ? end : undefined, after)
  }
  return size
}

export function walkNewest<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  floor: () => number,
  visit: (key: Key, value: V) => void,
  seesDead: boolean,
  measure: ValueMeasure<V>,
): void {
  if (!(node instanceof Branch)) {
    const first = start === undefined ? 0 : node.lowerBound(start)
    const last = end === undefined ? node.keys.length : node.lowerBound(end)
    for (let i = last - 1; i >= first; i--) {
      const value = node.values[i]!
      if (measure.stamp(value) >= floor()) visit(node.at(i), value)
    }
    return
  }
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  const slots = Array.from({ length: last - first + 1 }, (_, i) => first + i)
  for (const slot of slots.toSorted((a, b) => node.newest[b]! - node.newest[a]! || b - a)) {
    if (node.newest[slot]! < floor()) return
    if (node.live[slot] === 0 && !seesDead) continue
    const childStart = slot === first ? start : undefined
    const childEnd = slot === last ? end : undefined
    walkNewest(childAt(node, slot, measure), childStart, childEnd, floor, visit, seesDead, measure)
  }
}
