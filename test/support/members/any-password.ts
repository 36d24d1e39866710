import { onTestFinished, vi } from 'vitest'
import { PasswordThreads } from '../../../src/server/services/auth/password-threads.ts'

/**
 * Makes in-process members accept any password until the test ends. Real hashing runs in worker
 * threads, which need the built program.
 */
export function acceptAnyPassword(): void {
  const spies = [
    vi.spyOn(PasswordThreads.prototype, 'hash').mockResolvedValue(`$2a$10$${'.'.repeat(53)}`),
    vi.spyOn(PasswordThreads.prototype, 'matches').mockResolvedValue(true),
  ]
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()))
}
