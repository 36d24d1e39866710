/**
 * Traefik reads a list as the keys `name/0` and `name/1`, and an empty map as `true`. It takes any
 * other text for "off", so it would serve a route with the key `tls` = `{}` without TLS.
 */

import type { Bytes } from './byte-text.ts'
import { byKey, FileError, FileKeys, nameOf, type FileEntry } from './file-keys.ts'
import type { PlacedKeys } from './formats.ts'
import { EMPTY_LIST, itemsOf, listOf } from './list-items.ts'
import { EMPTY_MAP } from './value-tree.ts'

export type Layout = 'json' | 'traefik'

const TRAEFIK_KEY =
  /(?:^|\/)(?:(?:http|tcp|udp)\/(?:routers|services|middlewares|serversTransports)|tls\/(?:options|stores))\/|^\/?traefik\/tls\//i

/** Without a layout, it throws if the keys may be meant for Traefik, which would misread them. */
export function inLayout(placed: PlacedKeys, layout?: Layout): PlacedKeys {
  if (layout === 'traefik') return forTraefik(placed)
  const unclear = layout === undefined && !placed.isVerbatim && placed.entries.find(isMisread)
  if (!unclear) return placed
  throw new FileError(
    `Traefik would misread ${nameOf(unclear.key)}; use "quorate apply" with --layout traefik, or with --layout json if the keys are for another program`,
  )
}

function isMisread({ key, value }: FileEntry): boolean {
  return TRAEFIK_KEY.test(key) && (value === EMPTY_MAP || listOf(value) !== undefined)
}

function forTraefik(placed: PlacedKeys): PlacedKeys {
  const keys = new FileKeys()
  const lists = new Set<string>()
  for (const entry of placed.entries) {
    const items = itemsOf(entry, (at) => `/${at}`)
    if (items !== undefined) lists.add(entry.key)
    for (const { key, value } of items ?? [entry]) {
      if (value !== EMPTY_LIST) keys.add(key, value === EMPTY_MAP ? ('true' as Bytes) : value)
    }
  }
  const isInList = (key: Bytes): boolean =>
    [...key.matchAll(/\/|$/g)].some(({ index }) => lists.has(key.slice(0, index)))
  return { ...placed, entries: keys.entries.sort(byKey), isInList }
}
