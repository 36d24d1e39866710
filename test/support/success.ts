/** Fails unless a command exits with 0, so that a failed step does not mislead the later checks. */
export async function mustSucceed(command: Promise<{ readonly code: unknown }>): Promise<void> {
  const ended = await command
  if (ended.code === 0) return
  const fields = Object.entries(ended).map(([name, value]) => `${name}: ${String(value)}`)
  throw new Error(`a command failed\n${fields.join('\n')}`)
}
