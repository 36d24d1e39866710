/**
 * The names under which flags are given: every flag of etcd 3.4 to 3.7, whether it has an effect
 * here or not, and its former names.
 */

import { FLAGS, isBooleanFlag, isFlagName } from './flags.ts'
import { UNSUPPORTED_FLAGS, type UnsupportedFlag } from './unsupported-flags.ts'

/** Names that etcd once had for a flag, or has in a file alone. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  'log-output': 'log-outputs',
  'snapshot-catch-up-entries': 'snapshot-catchup-entries',
}

/** Flags of the command line alone: see short-address.ts. */
export const SHORTHAND_FLAGS: readonly string[] = ['host', 'port']

const FORMER_PREFIX = 'experimental-'
const VARIABLE_PREFIX = 'ETCD_'

/** The name that the flag has today; undefined when there is no such flag. */
export function currentName(name: string): string | undefined {
  if (isFlagName(name) || Object.hasOwn(UNSUPPORTED_FLAGS, name)) return name
  if (Object.hasOwn(OTHER_NAMES, name)) return OTHER_NAMES[name]
  return name.startsWith(FORMER_PREFIX) ? currentName(name.slice(FORMER_PREFIX.length)) : undefined
}

/** The flag that a variable such as ETCD_DATA_DIR stands for. */
export function flagOfVariable(variable: string): string | undefined {
  const name = variable.slice(VARIABLE_PREFIX.length)
  return name === name.toUpperCase()
    ? currentName(name.toLowerCase().replaceAll('_', '-'))
    : undefined
}

/** What the value of a flag is, by its current name. */
export function kindOf(name: string): UnsupportedFlag['kind'] {
  if (!isFlagName(name)) return UNSUPPORTED_FLAGS[name]?.kind ?? 'text'
  if (isBooleanFlag(name)) return 'boolean'
  const flag = FLAGS[name]
  if (flag.placeholder === 'duration') return 'duration'
  const parsed = flag.parse(flag.default)
  return parsed.ok && typeof parsed.value === 'number' ? 'integer' : 'text'
}
