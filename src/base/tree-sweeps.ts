/**
 * Sweeps of an ordered map (ordered-map.ts). A sweep deletes many values almost instantly by
 * marking the topmost nodes that hold them. Marks are pushed down lazily when a node is visited, so
 * children must always be accessed through `childAt`.
 */

import { assert } from './assert.ts'
import type { Key } from './key.ts'
import {
  Branch,
  childSlot,
  type ChosenKeys,
  lowerBound,
  type Mark,
  type ValueMeasure,
  type Node,
} from './tree-nodes.ts'

/** Returns the child at `slot`, after pushing its marks down. */
export function childAt<V>(branch: Branch<V>, slot: number, measure: ValueMeasure<V>): Node<V> {
  const child = branch.children[slot]!
  if (child.marks !== undefined) moveDown(child, child.marks, measure)
  return child
}

/** Sweeps the live values in [start, end), and returns their number. */
export function sweepNode<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  { stamp, ordinal }: Mark,
  measure: ValueMeasure<V>,
): number {
  let count = 0
  if (!(node instanceof Branch)) {
    const last = end === undefined ? node.keys.length : node.lowerBound(end)
    for (let i = start === undefined ? 0 : node.lowerBound(start); i < last; i++) {
      const value = node.values[i]!
      if (!measure.live(value)) continue
      node.values[i] = measure.swept(value, stamp, ordinal + count++)
    }
    return count
  }
  const first = start === undefined ? 0 : childSlot(node.keys, start)
  const last = end === undefined ? node.children.length - 1 : childSlot(node.keys, end)
  for (let i = first; i <= last; i++) {
    const live = node.live[i]!
    if (live === 0) continue
    const childStart = i === first ? start : undefined
    const childEnd = i === last ? end : undefined
    const mark = { stamp, ordinal: ordinal + count }
    let swept = live
    if (childStart === undefined && childEnd === undefined) addMark(node.children[i]!, mark)
    else swept = sweepNode(childAt(node, i, measure), childStart, childEnd, mark, measure)
    if (swept === 0) continue
    node.live[i] = live - swept
    node.newest[i] = stamp
    count += swept
  }
  return count
}

/** Like `sweepNode`, for a list of keys that must all be present and live. */
export function sweepNodeKeys<V>(
  node: Node<V>,
  { list, from, to }: ChosenKeys,
  { stamp, ordinal }: Mark,
  measure: ValueMeasure<V>,
): void {
  if (!(node instanceof Branch)) {
    for (let i = from; i < to; i++) {
      const position = node.lowerBound(list[i]!)
      assert(node.isAt(position, list[i]!), 'a key that is swept is there')
      node.values[position] = measure.swept(node.values[position]!, stamp, ordinal + i - from)
    }
    return
  }
  let first = from
  for (let i = 0; first < to; i++) {
    const bound = node.keys[i + 1]
    const end = bound === undefined ? to : lowerBound(list, bound, first, to)
    if (end === first) continue
    const chosen = { list, from: first, to: end }
    addMark(node.children[i]!, { stamp, ordinal: ordinal + first - from, chosen })
    node.live[i] = node.live[i]! - (end - first)
    node.newest[i] = stamp
    first = end
  }
}

function moveDown<V>(node: Node<V>, marks: readonly Mark[], measure: ValueMeasure<V>): void {
  node.marks = undefined
  for (const mark of marks) {
    if (mark.chosen === undefined) sweepNode(node, undefined, undefined, mark, measure)
    else sweepNodeKeys(node, mark.chosen, mark, measure)
  }
}

function addMark<V>(node: Node<V>, mark: Mark): void {
  if (node.marks === undefined) node.marks = [mark]
  else node.marks.push(mark)
}
