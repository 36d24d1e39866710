/** The errors with which a member refuses a client for lack of memory. */

import { STATUS, StatusError } from './status.ts'

export const OUT_OF_MEMORY =
  'the member is short of memory, and refuses clients that grow; close unused connections, streams and watches, or send fewer calls at once'

/** etcd's clients give up a watch on RESOURCE_EXHAUSTED, and retry a read on UNAVAILABLE. */
export const EXHAUSTED = new StatusError(STATUS.RESOURCE_EXHAUSTED, OUT_OF_MEMORY)
export const BUSY = new StatusError(STATUS.UNAVAILABLE, OUT_OF_MEMORY)

export const TOO_MANY_LEASES = new StatusError(
  STATUS.RESOURCE_EXHAUSTED,
  'the memory for keys and leases is nearly full, and this client keeps adding leases; revoke unused ones, or share one among keys',
)
