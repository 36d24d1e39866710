/**
 * Fail-stop: a store does nothing after its first failure. LevelDB accepts and then loses writes
 * after a failed one, and the kernel may drop dirty pages after a failed fsync, so retrying on the
 * same handle is never safe.
 */

/** The store can no longer guarantee durability. The message is meant for the operator. */
export class StorageFatalError extends Error {
  override readonly name = 'StorageFatalError'
}

export class FailStop {
  readonly #onFatal: (error: Error) => void
  #error: StorageFatalError | undefined

  constructor(onFatal: (error: Error) => void) {
    this.#onFatal = onFatal
    this.#error = undefined
  }

  get failed(): boolean {
    return this.#error !== undefined
  }

  /** Reports and returns the first failure. Later ones follow from it and are not reported. */
  fail(message: string, cause?: unknown): StorageFatalError {
    if (this.#error !== undefined) return this.#error
    this.#error = new StorageFatalError(message, { cause })
    this.#onFatal(this.#error)
    return this.#error
  }

  /** Callers wait for this after a failure: no answer is safer than a wrong one. */
  never(): Promise<never> {
    return new Promise<never>(() => undefined)
  }
}
