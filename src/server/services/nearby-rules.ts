/**
 * Narrows the quotas or schemas to those that a large write may concern. Without that, each of its
 * 10,000 keys would be compared with each of up to 1,000 rules.
 */

import type { Key } from '../../base/key.ts'
import { lowerBound } from '../../base/tree-nodes.ts'

/** With fewer rules or fewer keys, comparing them all costs less than sorting the keys. */
const SORTED_MIN = 16

/** Keeps, in order, at least the rules whose prefix starts one of the items' keys. */
export function nearbyRules<Rule extends { readonly prefix: Key }>(
  rules: readonly Rule[],
  items: readonly { readonly key: Key }[],
): readonly Rule[] {
  if (Math.min(rules.length, items.length) < SORTED_MIN) return rules
  const keys = items.map(({ key }) => key).sort()
  return rules.filter(({ prefix }) => keys[lowerBound(keys, prefix)]?.startsWith(prefix))
}
