/** The error of `quorate/client`. Users import this file's types. */

/** Only after `ERR_OUTCOME_UNKNOWN` can a write that has failed still have taken effect. */
export type ClientErrorCode =
  | 'ERR_OUTCOME_UNKNOWN'
  | 'ERR_UNAVAILABLE'
  | 'ERR_DENIED'
  | 'ERR_REFUSED'
  | 'ERR_CONFLICT'
  | 'ERR_HISTORY_LOST'
  | 'ERR_LEASE_LOST'
  | 'ERR_LOCK_BUSY'
  | 'ERR_LOCK_LOST'
  | 'ERR_ABORTED'
  | 'ERR_CLOSED'

/**
 * A program may load this module twice, by `import` and by `require`. Both copies share the symbol.
 */
const BRAND = Symbol.for('quorate.ClientError')

export class ClientError extends Error {
  override readonly name = 'ClientError'
  readonly code: ClientErrorCode

  constructor(code: ClientErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
  }

  static {
    Object.defineProperty(this.prototype, BRAND, { value: true })
    Object.defineProperty(this, Symbol.hasInstance, {
      value(this: typeof ClientError, value: unknown): boolean {
        if (this === ClientError) return BRAND in Object(value)
        return Function.prototype[Symbol.hasInstance].call(this, value)
      },
    })
  }
}
