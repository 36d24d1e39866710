/**
 * Which keys are copied, and where to. A section is a prefix of the source and the one that its keys
 * get instead; the empty prefix is every key. Order within a section is the same on both sides.
 */

import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import { ALL_DATACENTERS, datacenterOfPrefix } from '../../discovery/datacenters.ts'
import { SERVICE_PREFIX } from '../../discovery/dns-name.ts'
import { CHECKS, COPIED_CHECKS, COPIES } from '../../discovery/service-keys.ts'
import { UsageError } from '../client-command.ts'

/** What other data centres have, and where the copies of it are. */
const COPIED = [
  [SERVICE_PREFIX, COPIES],
  [CHECKS, COPIED_CHECKS],
] as const

export interface Section {
  readonly from: Key
  readonly to: Key
}

/** As requests have it. */
export interface WireRange {
  readonly key: Key
  readonly rangeEnd: Key
}

/**
 * Always in the same order, whatever order they are given in. Throws a UsageError when a key would
 * belong to two of them, on either side.
 */
export function orderedSections(sections: readonly Section[]): readonly Section[] {
  for (const side of ['from', 'to'] as const) {
    const prefixes = sections.map((section) => section[side]).toSorted()
    const at = prefixes.findIndex((prefix, i) => i > 0 && prefix.startsWith(prefixes[i - 1] ?? ''))
    if (at > 0) {
      const [one, other] = [prefixes[at - 1], prefixes[at]].map((prefix) => JSON.stringify(prefix))
      const flag = side === 'from' ? '--prefix' : '--dest-prefix'
      throw new UsageError(`${flag} ${one} and ${other} have keys in common`)
    }
  }
  return sections.toSorted((a, b) => (a.from < b.from ? -1 : 1))
}

/** Services of another data centre have their place: elsewhere below it nobody would find them. */
export function checkCopiesOfServices(sections: readonly Section[]): void {
  for (const { from, to } of sections) {
    for (const [source, copies] of COPIED) {
      if (!to.startsWith(copies)) continue
      const place = to.replace(copies, COPIES)
      if (from === source && datacenterOfPrefix(place) !== undefined) continue
      throw new UsageError(
        `services of another data centre need --prefix ${source} and --dest-prefix ` +
          `${copies}NAME/, whose name has only a-z, 0-9 and -, and is not "${ALL_DATACENTERS}"`,
      )
    }
  }
}

/** What a key is called in the target; undefined when it is not copied. */
export function targetKey(sections: readonly Section[], key: Key): Key | undefined {
  const section = sections.find(({ from }) => key.startsWith(from))
  return section && renamed(section, key)
}

export function renamed({ from, to }: Section, key: Key): Key {
  return (to + key.slice(from.length)) as Key
}

/** Whether what is written to the target would come back as a change of the source. */
export function feedsItself(sections: readonly Section[]): boolean {
  return sections.some(({ to }) =>
    sections.some(({ from }) => from.startsWith(to) || to.startsWith(from)),
  )
}

/** Whether a key of the target could belong to both. */
export function haveTargetsInCommon(some: readonly Section[], others: readonly Section[]): boolean {
  return some.some(({ to }) =>
    others.some((other) => other.to.startsWith(to) || to.startsWith(other.to)),
  )
}

/** The keys of `prefix` behind `after`, or all of them. */
export function prefixRange(prefix: Key, after?: Key): WireRange {
  const rangeEnd = endOfPrefix(prefix) ?? ZERO_KEY
  const first = prefix === '' ? ZERO_KEY : prefix
  return { key: after === undefined ? first : ((after + ZERO_KEY) as Key), rangeEnd }
}

/** One range that has all sections in it, and perhaps more. */
export function sourceRange(sections: readonly Section[]): WireRange {
  const ranges = sections.map(({ from }) => prefixRange(from))
  const keys = ranges.map(({ key }) => key).toSorted()
  const ends = ranges.map(({ rangeEnd }) => rangeEnd).toSorted()
  const isOpen = ends[0] === ZERO_KEY
  return { key: keys[0] ?? ZERO_KEY, rangeEnd: isOpen ? ZERO_KEY : (ends.at(-1) ?? ZERO_KEY) }
}
