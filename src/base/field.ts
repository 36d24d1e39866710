/** Validates single fields read from disk or received from another member. */

/** An index, term, count or length: a whole number from 0 to 2^53 - 1, and not the float -0. */
export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0 && !Object.is(value, -0)
}

const ID_FORM = /^[0-9a-f]{16}$/
const ZERO_ID = '0000000000000000'

/** 16 hex digits; zero is allowed. */
export function isHexId(value: unknown): value is string {
  return typeof value === 'string' && ID_FORM.test(value)
}

/** A member or cluster id, which is never zero. */
export function isId(value: unknown): value is string {
  return isHexId(value) && value !== ZERO_ID
}

/** At most `max` distinct ids. */
export function isIdList(value: unknown, max: number): value is readonly string[] {
  return (
    Array.isArray(value) &&
    value.length <= max &&
    value.every(isId) &&
    new Set(value).size === value.length
  )
}

export function isText(value: unknown, maxLength: number): value is string {
  return typeof value === 'string' && value.length <= maxLength
}

/** At most `max` strings of at most `maxLength` characters each. */
export function isTextList(
  value: unknown,
  max: number,
  maxLength: number,
): value is readonly string[] {
  return Array.isArray(value) && value.length <= max && value.every((one) => isText(one, maxLength))
}

export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array
}

export function isFlag(value: unknown): value is boolean {
  return typeof value === 'boolean'
}

export function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((text) => typeof text === 'string')
}

/** The fields of an object that has not been validated yet. */
export type Fields<Type> = { readonly [Name in keyof Type]: unknown }

export function isObject<Type>(value: unknown, fits: (fields: Fields<Type>) => boolean): boolean {
  return typeof value === 'object' && value !== null && fits(value as Fields<Type>)
}

export function isListOf<Item>(value: unknown, fits: (item: Fields<Item>) => boolean): boolean {
  return Array.isArray(value) && value.every((item: unknown) => isObject(item, fits))
}
