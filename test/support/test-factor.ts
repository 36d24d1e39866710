/**
 * QUORATE_TEST_FACTOR multiplies the rounds of the heavy tests. The default is a short run with
 * fixed seeds. A nightly run uses 10 or more.
 */
export const TEST_FACTOR = Number(process.env['QUORATE_TEST_FACTOR'] ?? 1)
