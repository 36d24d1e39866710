/**
 * Resolves in a later event-loop turn, after pending I/O. It uses the global `setImmediate`, which
 * the simulator replaces.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
