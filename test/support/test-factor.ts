/**
 * QUORATE_TEST_FACTOR multiplies the rounds of the heavy tests. The default is a short run with
 * fixed seeds. The nightly run of the simulator's profiles uses 6.
 */
export const TEST_FACTOR = Number(process.env['QUORATE_TEST_FACTOR'] ?? 1)

/** A run with a factor also has the tests named `@nightly`, and all rows of the long tables. */
export const IS_THOROUGH = TEST_FACTOR > 1
