/**
 * QUORATE_TEST_FACTOR multiplies the rounds of the heavy tests. The default is a short run with
 * fixed seeds.
 */
export const TEST_FACTOR = Number(process.env['QUORATE_TEST_FACTOR'] ?? 1)
