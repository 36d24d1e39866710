/** The arguments, flags or input of a command are wrong. The exit code is 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}
