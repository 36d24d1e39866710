/**
 * Checks and copies an object of options. An unknown option never passes in silence: otherwise
 * `put(key, value, { ttl: 5 })` would write a key that never expires.
 */

import { isUint8Array } from 'node:util/types'

const SWITCHES = ['prefix', 'previous', 'serializable', 'keysOnly', 'descending']
const CALLBACKS = ['onProblem', 'onChange']
/** These have no fields of their own, so they would pass for empty options. */
const NOT_OPTIONS = [AbortSignal, Map, Promise, URL]

type Call = (...given: unknown[]) => unknown

/**
 * Throws if the argument after a call's last parameter looks like options. The index or the array
 * that `map` passes to a callback does not.
 */
export function refuseExtra(call: string, extra: unknown): void {
  if (Object.prototype.toString.call(extra) !== '[object Object]') return
  throw new TypeError(`${call} has an argument too many; pass all options in one object`)
}

/** Adds `refuseExtra` to each call. A parameter with a default would count as an extra one. */
export function refusingExtras<Calls extends object>(calls: Calls): Calls {
  const entries = Object.entries(calls).map(([name, call]: [string, Call]): [string, Call] => [
    name,
    (...given) => {
      refuseExtra(name, given[call.length])
      return call(...given)
    },
  ])
  return Object.fromEntries(entries) as Calls
}

/** Returns a copy, so that the caller may change or reuse its object during the call. */
export function checked<Options extends object>(
  options: Options | undefined,
  names: readonly string[],
): Options {
  const copy: Record<string, unknown> = {}
  if (options === undefined) return copy as Options
  checkNames(options, names)
  for (const name of names) {
    const value = options[name as keyof Options]
    if (value !== undefined) copy[name] = optionOf(name, value, options)
  }
  return copy as Options
}

export function checkNames(options: object, names: readonly string[]): void {
  const problem = (text: string) => new TypeError(`${text}; the options are ${names.join(', ')}`)
  if (options === null) throw problem('pass options as an object, or leave them out')
  if (typeof options !== 'object') throw problem('pass options as an object')
  const kind = NOT_OPTIONS.find((one) => options instanceof one)
  if (kind) throw problem(`pass a plain object instead of the ${kind.name}`)
  // A lock or a lease has a `signal`, so it type-checks as the options.
  if (names.includes('lock') && 'token' in options) throw new TypeError('pass a lock as { lock }')
  if (names.includes('lease') && 'id' in options) throw new TypeError('pass a lease as { lease }')
  for (const name of Object.keys(options)) {
    if (!names.includes(name)) throw problem(`there is no option "${name}"`)
  }
}

/** Refuses the values that would otherwise act as their opposite, or fail much later. */
function optionOf(name: string, value: unknown, owner: object): unknown {
  if (SWITCHES.includes(name)) return switchOf(name, value)
  if (!value) return value
  if (CALLBACKS.includes(name)) {
    if (typeof value !== 'function') throw new TypeError(`${name} must be a function`)
    return value.bind(owner)
  }
  if (name === 'signal' && !('aborted' in Object(value)))
    throw new TypeError("signal must be an AbortSignal, such as a controller's signal")
  return isUint8Array(value) ? Buffer.from(value) : value
}

export function switchOf(name: string, value: unknown): boolean {
  if (typeof value === 'string' && value !== '' && value !== 'true')
    throw new TypeError(`${name} must be true or false, not the string "${value}"`)
  return Boolean(value)
}
