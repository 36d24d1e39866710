/** A fuzz target: code that accepts or rejects untrusted bytes. */

/** Thrown when a decoder does something that it must never do. */
export class Finding extends Error {
  override readonly name = 'Finding'
}

export interface Decoder {
  /** For example, `peer/messages`. */
  readonly name: string
  /** Well-formed inputs that mutation starts from. */
  readonly seeds: readonly Uint8Array[]
  /** The number of inputs in a full run. */
  readonly inputs: number
  /** The format of the input, for structure-aware mutations. */
  readonly form?: 'protobuf' | 'msgpack' | 'text'
  /** The memory that any input may allocate, including garbage. Defaults to 1 MiB. */
  readonly freeBytes?: number
  /** Fixes up a checksum or length, so that mutated inputs get past it. */
  readonly repair?: (bytes: Buffer) => void
  /**
   * Returns true if the bytes were accepted, and false if they were rejected in the documented way.
   * Throws on anything else, including a broken law. Returns a promise if the effects are
   * asynchronous.
   */
  run(bytes: Buffer): boolean | Promise<boolean>
}

type ErrorClass = new (...args: never[]) => Error

/** Returns the result, or undefined if the input was rejected with an error of this class. */
export function unlessRefused<Result>(
  errorClass: ErrorClass,
  decode: () => Result,
): Result | undefined {
  try {
    return decode()
  } catch (error) {
    if (error instanceof errorClass) return undefined
    throw error
  }
}

export function hold(condition: boolean, law: string): void {
  if (!condition) throw new Finding(law)
}

/** Compares by value. Byte arrays are compared by content, whatever their class. */
export function isSame(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b) === 0
  if (Array.isArray(a) !== Array.isArray(b)) return false
  const [left, right] = [Object.entries(a), b as Record<string, unknown>]
  if (left.length !== Object.keys(right).length) return false
  return left.every(([key, value]) => Object.hasOwn(right, key) && isSame(value, right[key]))
}

/** Splits bytes at positions derived from the bytes, so the cuts are arbitrary but repeatable. */
export function chunksOf(bytes: Buffer): Buffer[] {
  const chunks: Buffer[] = []
  let state = (bytes.length * 0x9e37_79b1) >>> 0
  for (let at = 0; at < bytes.length;) {
    state = (Math.imul(state ^ (bytes[at] ?? 0), 0x85eb_ca6b) + 0x27d4_eb2f) >>> 0
    const length = state % 3 === 0 ? 1 + ((state >>> 8) % 4) : 1 + ((state >>> 8) % 96)
    chunks.push(bytes.subarray(at, at + length))
    at += length
  }
  return chunks
}
