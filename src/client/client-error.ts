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

export class ClientError extends Error {
  override readonly name = 'ClientError'
  readonly code: ClientErrorCode

  constructor(code: ClientErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
  }
}
