import { expect, test, vi } from 'vitest'
import { ReleaseCheck } from '../../../src/server/monitoring/release-check.ts'
import { recordingLogger, turns } from '../support/doubles.ts'

function checkOf(own: string, answers: (string | undefined)[]) {
  const logger = recordingLogger()
  const warn = vi.spyOn(logger, 'warn')
  const connection = { sinceMs: 1 }
  const check = new ReleaseCheck({
    release: own,
    members: () => [{ id: '02', name: 'n2' }],
    activeSinceMs: () => connection.sinceMs,
    releaseOf: async () => answers.shift(),
    logger,
  })
  const tick = async (): Promise<string[]> => {
    check.tick()
    await turns(1)
    return warn.mock.calls.map(([message]) => message.split(':')[0]!)
  }
  return { tick, connection }
}

test.each([
  ['0.12.0', '0.12.3', []],
  ['0.12.5', '0.11.0', []],
  ['0.11.0', '0.12.0', []],
  ['1.0.0', '0.19.0', []],
  ['0.12.0', 'unknown', []],
  ['0.12.0', '0.10.9', ['member n2 is too old for this one']],
  ['1.1.0', '0.19.0', ['member n2 is too old for this one']],
  ['0.9.0', '0.11.0', ['this member is too old for member n2']],
])('a member of %s that meets one of %s logs %j', async (own, other, warnings) => {
  expect(await checkOf(own, [other]).tick()).toEqual(warnings)
})

test('asks until a member responds, and again after it has reconnected', async () => {
  const { tick, connection } = checkOf('0.12.0', [undefined, '0.10.0', '0.10.0'])
  expect(await tick()).toHaveLength(0)
  expect(await tick()).toHaveLength(1)
  expect(await tick()).toHaveLength(1)
  connection.sinceMs++
  expect(await tick()).toHaveLength(2)
})
