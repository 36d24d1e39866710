/** A request to the console's API: an untrusted JSON object, validated field by field. */

import { EMPTY_KEY, keyFromBytes, type Key } from '../../base/key.ts'
import { STATUS, StatusError } from '../../rpc/status.ts'

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

export class ConsoleRequest {
  readonly #fields: Readonly<Record<string, unknown>>

  constructor(fields: unknown) {
    if (typeof fields !== 'object' || fields === null || Array.isArray(fields)) {
      throw invalidArgument('the request must be a JSON object')
    }
    this.#fields = fields as Readonly<Record<string, unknown>>
  }

  /** Returns the empty key if the field is absent. */
  key(name: string): Key {
    const text = this.#fields[name]
    if (text === undefined) return EMPTY_KEY
    if (typeof text !== 'string' || !BASE64.test(text))
      throw invalidArgument(`${name} must be base64`)
    return keyFromBytes(Buffer.from(text, 'base64'))
  }

  flag(name: string): boolean {
    const value = this.#fields[name] ?? false
    if (typeof value !== 'boolean') throw invalidArgument(`${name} must be true or false`)
    return value
  }

  /** Returns a positive integer, capped at `max`. */
  limit(name: string, whenAbsent: number, max: number): number {
    return Math.min(this.integer(name) ?? whenAbsent, max)
  }

  /** Returns a positive integer, or undefined if the field is absent. */
  integer(name: string): number | undefined {
    const value = this.#fields[name] ?? undefined
    if (value === undefined || isPositiveInteger(value)) return value
    throw invalidArgument(`${name} must be a positive integer`)
  }

  integers(name: string): readonly number[] {
    const value = this.#fields[name] ?? []
    if (Array.isArray(value) && value.every(isPositiveInteger)) return value
    throw invalidArgument(`${name} must be a list of positive integers`)
  }
}

function isPositiveInteger(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0
}

export function invalidArgument(message: string): StatusError {
  return new StatusError(STATUS.INVALID_ARGUMENT, message)
}
