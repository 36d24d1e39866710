/** The invariants of an ordered map (ordered-map.ts), asserted in time linear in its size. */

import { assert } from './assert.ts'
import type { Key } from './key.ts'
import {
  Branch,
  liveOf,
  type ValueMeasure,
  newestOf,
  type Node,
  NODE_KEYS_MAX,
  savedBytes,
} from './tree-nodes.ts'
import { childAt } from './tree-sweeps.ts'

interface Totals {
  readonly size: number
  readonly live: number
  readonly newest: number
  readonly saved: number
  readonly height: number
}

/** Asserts the invariants of `node`, whose keys lie in [start, end), and returns its totals. */
export function checkNode<V>(
  node: Node<V>,
  start: Key | undefined,
  end: Key | undefined,
  measure: ValueMeasure<V>,
  isRoot = false,
): Totals {
  assert(node.keys.length <= NODE_KEYS_MAX, 'a node is not overfull')
  assert(isRoot || node.keys.length > 0, 'a node is not empty')
  if (!(node instanceof Branch)) {
    node.values.forEach((_value, i) => {
      const key = node.at(i)
      assert(i === 0 || node.at(i - 1) < key, 'keys ascend')
      assert(node.lowerBound(key) === i && node.isAt(i, key), 'a key is found where it is')
      assert(start === undefined || start <= key, 'a key is not below its node')
      assert(end === undefined || key < end, 'a key is not above its node')
    })
    assert(node.values.length === node.keys.length, 'a value for each key')
    const live = liveOf(node, measure)
    const saved = savedBytes(node)
    return { size: node.keys.length, live, saved, newest: newestOf(node, measure), height: 0 }
  }
  assert(!isRoot || node.children.length > 1, 'a root branch has two children')
  const totals = { size: 0, live: 0, saved: 0, newest: -Infinity, height: -1 }
  node.children.forEach((_, i) => {
    const child = childAt(node, i, measure)
    const childStart = i === 0 ? start : node.keys[i]
    const inside = checkNode(child, childStart, node.keys[i + 1] ?? end, measure)
    assert(inside.live === node.live[i], 'live of a child is exact')
    assert(inside.newest === node.newest[i], 'newest of a child is exact')
    assert(totals.height === -1 || totals.height === inside.height, 'leaves have one depth')
    totals.size += inside.size
    totals.saved += inside.saved
    totals.live += inside.live
    totals.newest = Math.max(totals.newest, inside.newest)
    totals.height = inside.height
  })
  return { ...totals, height: totals.height + 1 }
}
