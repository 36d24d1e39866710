/** Maps the errors of locks and elections to the status that clients see. */

import { STATUS, StatusError } from '../../../rpc/status.ts'

/**
 * etcd's lock and election services are clients of their own server, so their errors keep the text
 * but lose the code. We do the same, but keep the codes that tell a client to try another member.
 */
export function recipeError(thrown: unknown): unknown {
  if (!(thrown instanceof StatusError)) return thrown
  const isAboutMember = thrown.code === STATUS.UNAVAILABLE || thrown.code === STATUS.CANCELLED
  return isAboutMember ? thrown : new StatusError(STATUS.UNKNOWN, thrown.message)
}

/** Like `recipeError`, for a promise's `catch`. */
export function throwRecipeError(thrown: unknown): never {
  throw recipeError(thrown)
}
