import { IS_THOROUGH } from '../support/test-factor.ts'

/**
 * A member with this environment watches a repository for one second instead of 14 before it takes
 * it. Use it only if no other writer is alive. The nightly run waits in full.
 */
export const BRIEF_WATCH = { _QUORATE_TEST_BRIEF_WATCH: IS_THOROUGH ? '0' : '1' }

/** The same, as the first words of a command. */
export const WITH_BRIEF_WATCH = [
  'env',
  ...Object.entries(BRIEF_WATCH).map((one) => one.join('=')),
] as const
