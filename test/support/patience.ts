/**
 * How long a test waits for an expected event. It only ends hangs and says nothing about speed: a
 * busy machine may be twenty times slower than an idle one. It is below vitest's timeout, so the
 * failure names what was missing. QUORATE_TEST_PATIENCE sets it in seconds.
 */
export const PATIENCE_MS = 1000 * Number(process.env['QUORATE_TEST_PATIENCE'] ?? 100)

/** For a command that must succeed. It would give up on a dial after 2 s, and on a call after 5. */
export const PATIENT_FLAGS = [
  `--dial-timeout=${PATIENCE_MS}ms`,
  `--command-timeout=${PATIENCE_MS}ms`,
] as const

/** These are variables, so that a server ignores them and a test's own flags override them. */
export const PATIENT_TIMEOUTS = {
  ETCDCTL_DIAL_TIMEOUT: `${PATIENCE_MS}ms`,
  ETCDCTL_COMMAND_TIMEOUT: `${PATIENCE_MS}ms`,
}

/** For an `expect.poll` that starts a process each time, which would otherwise keep a core busy. */
export const SELDOM = { interval: 1000 }
