/** The errors of company logins. Unlike a wrong password, they say what is wrong. */

import { STATUS, StatusError } from '../../../../rpc/status.ts'

export function tokenRefusal(reason: string): StatusError {
  return new StatusError(STATUS.INVALID_ARGUMENT, `etcdserver: company login refused: ${reason}`)
}

/** Clients try another member after this code, and that one may still reach the issuer. */
export function issuerFailure(url: string): StatusError {
  const text = `etcdserver: the issuer ${url} is unavailable; see the member's log`
  return new StatusError(STATUS.UNAVAILABLE, text)
}
