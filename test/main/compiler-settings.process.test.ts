import { execFileSync } from 'node:child_process'
import { afterEach, expect, test, vi } from 'vitest'
import { tuneCompilerWhenBusy } from '../../src/main/compiler-settings.ts'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

/** Returns the flags that are set if the event loop works for these times, second by second. */
function flagsAfter(nodeVersion: string, workMs: readonly number[]): string[] {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  const loop = { active: 5000, idle: 0, utilization: 0 }
  vi.spyOn(performance, 'eventLoopUtilization').mockReturnValue(loop)
  const flags: string[] = []
  tuneCompilerWhenBusy(nodeVersion, (flag) => void flags.push(flag))
  for (const ms of workMs) {
    loop.active += ms
    vi.advanceTimersByTime(1000)
  }
  return flags
}

test("a calm member leaves V8's flags alone, so that it can save its compiled code", () => {
  expect(flagsAfter('20.20.2', [200, 200, 200])).toEqual([])
})

test('a busy member sets the flag once', () => {
  expect(flagsAfter('20.20.2', [10, 300, 900])).toHaveLength(1)
})

test('a later version of Node gets no flags', () => {
  expect(flagsAfter('24.1.0', [900])).toEqual([])
})

test('this version of Node knows the flags that it gets', () => {
  const words = [...flagsAfter(process.versions.node, [900]), '--print', '"started"']
  expect(execFileSync(process.execPath, words, { encoding: 'utf8' })).toBe('started\n')
})
