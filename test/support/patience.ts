/**
 * How long a test waits for an expected event. It only ends hangs and says nothing about speed: a
 * busy machine may be twenty times slower than an idle one. It is below vitest's timeout, so the
 * failure names what was missing.
 */
export const PATIENCE_MS = 100_000
