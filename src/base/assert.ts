/**
 * Assertions that stay on in production. A broken invariant is a bug, never an expected outcome:
 * nothing catches an AssertionError, and the process logs it and exits.
 */

export class AssertionError extends Error {
  override readonly name = 'AssertionError'
  readonly details: Readonly<Record<string, unknown>>

  constructor(text: string, details: Readonly<Record<string, unknown>> = {}) {
    const shown = Object.entries(details).map(([name, value]) => `${name}=${String(value)}`)
    super(shown.length === 0 ? text : `${text} (${shown.join(', ')})`)
    this.details = details
  }
}

/**
 * Throws an AssertionError unless `condition` holds. Pass the values that explain the failure as
 * `details`; on a hot path, guard the call with `if` to avoid allocating them.
 */
export function assert(
  condition: boolean,
  text: string,
  details?: Readonly<Record<string, unknown>>,
): asserts condition {
  if (!condition) throw new AssertionError(text, details)
}

/**
 * Runs a change to state that all clients share. An exception may leave that state half changed, so
 * it becomes a failed assertion, which no connection's guard swallows. `part` names the state.
 */
export function failStop<Result>(part: string, change: () => Result): Result {
  try {
    return change()
  } catch (cause) {
    if (cause instanceof AssertionError) throw cause
    throw Object.assign(new AssertionError(`a change to ${part} failed`, { cause }), { cause })
  }
}

/** The last branch of an exhaustive `switch`: fails to compile while a case is missing. */
export function unreachable(value: never): never {
  throw new AssertionError('unreachable value', { value })
}
