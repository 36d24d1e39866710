/** Parses the value of a key below /skydns: a JSON object with SkyDNS's fields. */

import { isIPv4, isIPv6 } from 'node:net'
import { nameOfKey, readHost } from './dns-name.ts'

/** An entry is an address, another host's name, or a text with an optional host. */
export type EntryKind = 'A' | 'AAAA' | 'name' | 'text'

export interface ServiceEntry {
  readonly key: string
  /** The DNS name of the key. */
  readonly name: string
  /** An address or a name, normalized by `readHost`. Empty if there is none. */
  readonly host: string
  readonly kind: EntryKind
  readonly port: number
  readonly priority: number
  /** 0 if not set. */
  readonly weight: number
  readonly text: string
  readonly isMail: boolean
  readonly ttl: number
  /** The number of leading labels to strip from target names. */
  readonly targetStrip: number
  readonly group: string
}

/** The fields of an entry, by their names in lower case. */
export type EntryFields = ReadonlyMap<string, unknown>

const DEFAULT_PRIORITY = 10
const DEFAULT_TTL = 300
const UINT16_MAX = 65535
const TTL_MAX = 2 ** 31 - 1
/** A JSON string, with the colon after it when it is the name of a field. */
const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*(?:"(\s*:)?)?/gs
const UTF8 = new TextDecoder()

/**
 * `leaseTtl` is the TTL of the key's lease. It caps the record's TTL, so that clients do not cache
 * a dead host for long. Returns undefined for an invalid entry; CoreDNS would fail the whole name.
 */
export function readEntry(
  key: string,
  fields: EntryFields,
  leaseTtl: number | undefined,
): ServiceEntry | undefined {
  const name = nameOfKey(key)
  if (name === undefined) return undefined
  const text = stringOf(fields.get('text'))
  const host = readHost(stringOf(fields.get('host'))) ?? ''
  if (host === '' && text === '') return undefined
  const ttl = Math.min(numberOf(fields.get('ttl'), TTL_MAX) || DEFAULT_TTL, leaseTtl ?? TTL_MAX)
  return {
    key,
    name,
    host,
    kind: kindOf(host, text),
    port: numberOf(fields.get('port'), UINT16_MAX),
    priority: numberOf(fields.get('priority'), UINT16_MAX) || DEFAULT_PRIORITY,
    weight: numberOf(fields.get('weight'), Number.MAX_SAFE_INTEGER),
    text,
    isMail: fields.get('mail') === true,
    ttl,
    targetStrip: numberOf(fields.get('targetstrip'), UINT16_MAX),
    group: stringOf(fields.get('group')),
  }
}

/**
 * Reads the fields as Go's encoding/json does for CoreDNS: names match in any case, the last of
 * several wins, and null changes nothing. JSON.parse would merge duplicates, so each name is
 * numbered. A value that is not a JSON object has no fields. Unlike CoreDNS, we skip the field
 * that `hiddenFromCoreDns` adds.
 */
export function readFields(value: Uint8Array): EntryFields {
  const fields = new Map<string, unknown>()
  let count = 0
  try {
    const json = UTF8.decode(value).replace(JSON_STRING, (text, colon?: string) =>
      colon === undefined ? text : `"${count++}:${text.slice(1)}`,
    )
    for (const [name, field] of membersOf(JSON.parse(json))) {
      if (field === null || (name === 'HOST' && field === '')) continue
      fields.set(name.toLowerCase().replaceAll('ſ', 's'), field)
    }
  } catch {
    // It is not JSON.
  }
  return fields
}

/**
 * Hides the entry of a disabled instance from CoreDNS, which knows no marks, or shows it again. A
 * final `"HOST":""` blanks the host for CoreDNS, while schemas and our own lists still see `host`.
 */
export function hiddenFromCoreDns(entry: Buffer, isHidden: boolean): Buffer {
  if (!isHidden && !entry.includes('"HOST"')) return entry
  try {
    const { HOST, ...fields } = JSON.parse(entry.toString()) as Record<string, unknown>
    return HOST ? entry : Buffer.from(JSON.stringify(isHidden ? { ...fields, HOST: '' } : fields))
  } catch {
    return entry
  }
}

/** Lists the members of an object that `readFields` has parsed, under their original names. */
export function membersOf(value: unknown): [name: string, value: unknown][] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return []
  return Object.entries(value).map(([name, member]) => [name.slice(name.indexOf(':') + 1), member])
}

function kindOf(host: string, text: string): EntryKind {
  if (isIPv4(host)) return 'A'
  if (isIPv6(host)) return 'AAAA'
  return text === '' ? 'name' : 'text'
}

function stringOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Also accepts quoted numbers, which some tools write. */
function numberOf(value: unknown, max: number): number {
  const number = typeof value === 'string' ? Number(value) : value
  return Number.isInteger(number) ? Math.min(Math.max(number as number, 0), max) : 0
}
