/**
 * Reads the YAML (or JSON) settings file, whose keys are flag names. It follows etcd: YAML 1.1, the
 * last duplicate key wins, and an unknown key is not an error. Unlike in etcd, strings stay as
 * written, so a member named 007 does not become 7.
 */

import { createRequire } from 'node:module'
import { reasonOf } from '../base/reason.ts'
import { nearestFlag } from './command-line.ts'
import { isFlagName } from './flags.ts'
import { SECURITY_FLAGS } from './flags/security-flags.ts'
import { currentName, kindOf, SHORTHAND_FLAGS } from './known-flags.ts'
import type Yaml from 'yaml'

/** Loads the YAML parser on demand: it is our largest package, and most starts do not need it. */
const require = createRequire(import.meta.url)

export type ConfigFile =
  | {
      readonly ok: true
      readonly given: ReadonlyMap<string, GivenInFile>
      readonly warnings: readonly string[]
    }
  | { readonly ok: false; readonly message: string }

export interface GivenInFile {
  readonly value: string
  /** The key as written in the file, for messages. */
  readonly key: string
}

/**
 * The nested sections by path, each with its flag name prefix and the keys that map to other names.
 */
const SECTIONS: Readonly<Record<string, Section>> = {
  'client-transport-security': {
    prefix: '',
    flags: {
      'allowed-hostname': 'client-cert-allowed-hostname',
      'allowed-hostnames': 'client-cert-allowed-hostname',
      'crl-file': 'client-crl-file',
    },
  },
  'peer-transport-security': {
    prefix: 'peer-',
    flags: {
      'allowed-cn': 'peer-cert-allowed-cn',
      'allowed-cns': 'peer-cert-allowed-cn',
      'allowed-hostname': 'peer-cert-allowed-hostname',
      'allowed-hostnames': 'peer-cert-allowed-hostname',
    },
  },
  'socket-options': { prefix: 'socket-', flags: {} },
  'discovery-config': { prefix: 'discovery-', flags: {} },
  'discovery-config.client': { prefix: 'discovery-', flags: {} },
  'discovery-config.client.secure': { prefix: 'discovery-', flags: {} },
  'discovery-config.client.auth': {
    prefix: 'discovery-',
    flags: { username: 'discovery-user' },
  },
}

interface Section {
  readonly prefix: string
  readonly flags: Readonly<Record<string, string>>
}

/** A parsed value with its source text. */
class Written {
  readonly text: string
  readonly value: unknown

  constructor({ source, value }: Yaml.Scalar) {
    this.text = typeof value === 'string' ? value : (source ?? String(value))
    this.value = value
  }
}

/** `name` is used in messages. Values are not validated here. */
export function readConfigFile(name: string, content: string | Buffer): ConfigFile {
  const parsed = parseYaml(content)
  if (!parsed.ok) return { ok: false, message: `${name} is not valid YAML: ${parsed.reason}` }
  const { settings } = parsed
  if (settings === null) return { ok: true, given: new Map(), warnings: [] }
  if (!isMapping(settings)) return { ok: false, message: `${name} must contain key: value pairs` }
  const given = new Map<string, GivenInFile>()
  const warnings: string[] = []
  for (const [section, key, value] of flatten(settings)) {
    const shownKey = section === undefined ? key : `${section}.${key}`
    const flag = flagOf(section, key)
    if (flag === undefined) {
      warnings.push(`unknown key ${shownKey} in ${name} is ignored${hint(section, key)}`)
      continue
    }
    const text = flagValue(flag, value)
    if (text === undefined) {
      return { ok: false, message: `invalid value for ${shownKey} in ${name}: expected plain text` }
    }
    if (text !== null) given.set(flag, { value: text, key: shownKey })
  }
  return { ok: true, given, warnings }
}

type ParsedYaml =
  | { readonly ok: true; readonly settings: unknown }
  | { readonly ok: false; readonly reason: string }

/** Parses the first document that is not empty, and wraps every value in a `Written`. */
function parseYaml(content: string | Buffer): ParsedYaml {
  const { isScalar, parseAllDocuments, visit } = require('yaml') as typeof Yaml
  try {
    const documents = parseAllDocuments(plainLines(decode(content)), {
      version: '1.1',
      uniqueKeys: false,
      intAsBigInt: true,
      logLevel: 'silent',
    })
    const document = documents.find(
      ({ contents, errors }) =>
        errors.length > 0 || (isScalar(contents) ? contents.value : contents) !== null,
    )
    if (document === undefined) return { ok: true, settings: null }
    const [error] = document.errors
    if (error !== undefined) throw error
    visit(document, {
      Scalar: (key, node) => {
        if (key !== 'key' && node.value !== null) node.value = new Written(node)
      },
    })
    return { ok: true, settings: document.toJS() }
  } catch (error) {
    return { ok: false, reason: reasonOf(error).split(/:?\n/)[0] ?? '' }
  }
}

/** Normalizes old Mac line endings, and the non-breaking spaces of text copied from a web page. */
function plainLines(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n').replaceAll('\u00a0', ' ')
}

/** Decodes as UTF-8 unless a byte-order mark says otherwise, as YAML specifies. */
function decode(content: string | Buffer): string {
  if (typeof content === 'string') return content
  const mark = content.toString('latin1', 0, 2)
  const encoding = { '\xff\xfe': 'utf-16le', '\xfe\xff': 'utf-16be' }[mark] ?? 'utf-8'
  return new TextDecoder(encoding).decode(content)
}

function isMapping(value: unknown): value is Record<string, unknown> {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Written)
  )
}

type Entry = readonly [section: string | undefined, key: string, value: unknown]

function flatten(settings: Record<string, unknown>, section?: string): readonly Entry[] {
  return Object.entries(settings).flatMap(([key, value]): readonly Entry[] => {
    const path = section === undefined ? key : `${section}.${key}`
    if (!Object.hasOwn(SECTIONS, path)) return [[section, key, value]]
    return isMapping(value) ? flatten(value, path) : []
  })
}

function flagOf(section: string | undefined, key: string): string | undefined {
  const flag = currentName(section === undefined ? key : flagInSection(section, key))
  if (flag === 'config-file') return undefined
  const isMisplaced =
    section !== undefined &&
    SECTIONS[section]?.prefix === '' &&
    flag !== undefined &&
    isFlagName(flag) &&
    !Object.hasOwn(SECURITY_FLAGS, flag)
  return isMisplaced ? undefined : flag
}

function flagInSection(section: string, key: string): string {
  const { prefix = '', flags = {} } = SECTIONS[section] ?? {}
  return Object.hasOwn(flags, key) ? (flags[key] ?? key) : prefix + key
}

/** Suggests the correct name for a misspelled key, within its section. */
function hint(section: string | undefined, key: string): string {
  const nearest = nearestFlag(section === undefined ? key : flagInSection(section, key))
  if (nearest === undefined || ['config-file', ...SHORTHAND_FLAGS].includes(nearest)) return ''
  const prefix = section === undefined ? '' : (SECTIONS[section]?.prefix ?? '')
  const name = nearest.startsWith(prefix) ? nearest.slice(prefix.length) : nearest
  return name === key ? '' : `; did you mean ${name}?`
}

/** Converts a value to command-line text. Returns null if it is absent, undefined if invalid. */
function flagValue(flag: string, value: unknown): string | null | undefined {
  if (value === null) return null
  if (value instanceof Written) return valueText(flag, value)
  if (!Array.isArray(value)) return undefined
  // An empty list counts as absent. Other lists are joined with commas.
  if (value.length === 0) return null
  const parts = value.map((part) => flagValue(flag, part))
  return parts.includes(undefined) ? undefined : parts.join(',')
}

function valueText(flag: string, { text, value }: Written): string {
  const isNumber = typeof value === 'number' || typeof value === 'bigint'
  switch (kindOf(flag)) {
    case 'boolean':
      return typeof value === 'boolean' ? String(value) : text
    case 'integer':
      return isNumber ? String(value) : text
    case 'duration':
      // etcd accepts only nanoseconds here.
      return isNumber ? `${value}ns` : text
    case 'text':
      return text
  }
}
