/** What the value of a key below /skydns tells: the fields of SkyDNS, as JSON. */

import { isIPv4, isIPv6 } from 'node:net'
import { nameOfKey, readName } from './dns-name.ts'

/** What it stands for: an address, another host, or a text, which may have a host beside it. */
export type EntryKind = 'A' | 'AAAA' | 'name' | 'text'

export interface ServiceEntry {
  readonly key: string
  /** What the key stands for. */
  readonly name: string
  /** An address, or a name as `readName` gives it; empty when there is none. */
  readonly host: string
  readonly kind: EntryKind
  readonly port: number
  readonly priority: number
  /** 0 when it has none. */
  readonly weight: number
  readonly text: string
  readonly isMail: boolean
  readonly ttl: number
  /** How many labels the names of its records lose on the left. */
  readonly targetStrip: number
  readonly group: string
}

const DEFAULT_PRIORITY = 10
const DEFAULT_TTL = 300
const UINT16_MAX = 65535
const TTL_MAX = 2 ** 31 - 1

/**
 * `leaseTtl` is that of the key's lease: nobody is to remember a host for longer than it may have
 * been dead. Undefined for what is no entry; CoreDNS then answers nothing at all for the name.
 */
export function readEntry(
  key: string,
  value: Uint8Array,
  leaseTtl: number | undefined,
): ServiceEntry | undefined {
  const fields = parseObject(value)
  const name = nameOfKey(key)
  if (fields === undefined || name === undefined) return undefined
  const [text, given] = [stringOf(fields['text']), stringOf(fields['host'])]
  const kind = kindOf(given, text)
  const host = kind === 'A' || kind === 'AAAA' ? given : readName(given)
  if (host === undefined || (host === '' && text === '')) return undefined
  const ttl = Math.min(numberOf(fields['ttl'], TTL_MAX) || DEFAULT_TTL, leaseTtl ?? TTL_MAX)
  return {
    key,
    name,
    host,
    kind,
    port: numberOf(fields['port'], UINT16_MAX),
    priority: numberOf(fields['priority'], UINT16_MAX) || DEFAULT_PRIORITY,
    weight: numberOf(fields['weight'], UINT16_MAX),
    text,
    isMail: fields['mail'] === true,
    ttl,
    targetStrip: numberOf(fields['targetstrip'], UINT16_MAX),
    group: stringOf(fields['group']),
  }
}

function parseObject(value: Uint8Array): Readonly<Record<string, unknown>> | undefined {
  try {
    const parsed: unknown = JSON.parse(Buffer.from(value).toString())
    return typeof parsed === 'object' && parsed !== null ? { ...parsed } : undefined
  } catch {
    return undefined
  }
}

function kindOf(host: string, text: string): EntryKind {
  if (isIPv4(host)) return 'A'
  if (isIPv6(host)) return 'AAAA'
  return text === '' ? 'name' : 'text'
}

function stringOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Some write numbers in quotes. */
function numberOf(value: unknown, max: number): number {
  const number = typeof value === 'string' ? Number(value) : value
  return Number.isInteger(number) ? Math.min(Math.max(number as number, 0), max) : 0
}
