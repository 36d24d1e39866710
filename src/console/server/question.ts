/** A question of the console's page: an object of JSON, read without trust. */

import { EMPTY_KEY, keyFromBytes, type Key } from '../../base/key.ts'
import { STATUS, StatusError } from '../../rpc/status.ts'

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

export class Question {
  readonly #fields: Readonly<Record<string, unknown>>

  constructor(fields: unknown) {
    if (typeof fields !== 'object' || fields === null || Array.isArray(fields)) {
      throw wrong('a question is an object')
    }
    this.#fields = fields as Readonly<Record<string, unknown>>
  }

  /** Empty when it is absent. */
  key(name: string): Key {
    const text = this.#fields[name]
    if (text === undefined) return EMPTY_KEY
    if (typeof text !== 'string' || !BASE64.test(text)) throw wrong(`${name} has to be base64`)
    return keyFromBytes(Buffer.from(text, 'base64'))
  }

  flag(name: string): boolean {
    const value = this.#fields[name] ?? false
    if (typeof value !== 'boolean') throw wrong(`${name} has to be true or false`)
    return value
  }

  /** A whole number from 1 on; what is above `max` counts as that. */
  limit(name: string, whenAbsent: number, max: number): number {
    const value = this.#fields[name] ?? whenAbsent
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 1) {
      throw wrong(`${name} has to be a whole number above 0`)
    }
    return Math.min(value, max)
  }
}

export function wrong(message: string): StatusError {
  return new StatusError(STATUS.INVALID_ARGUMENT, message)
}
