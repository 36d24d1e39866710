import { expect, test } from 'vitest'
import { reportReady } from '../../../src/server/monitoring/readiness.ts'
import { recordingLogger } from '../support/doubles.ts'

/** Counts the messages to a systemd that loses the first `lost`, and runs `mainPid` in the unit. */
async function messagesSent(lost: number, mainPid: number): Promise<number> {
  let sent = 0
  const run = async (program: string): Promise<string> => {
    if (program === 'systemd-notify') return String(++sent)
    const state = sent > lost ? 'active (running)' : 'activating (start)'
    const stdout = `   Active: ${state} since today\n Main PID: ${mainPid} (node)\n`
    if (sent > lost) return stdout
    throw Object.assign(new Error('exit code 3'), { stdout })
  }
  await reportReady(7, { run, pause: async () => undefined }, recordingLogger())
  return sent
}

test.each([0, 1, 50])(
  'repeats the ready message until it arrives, when %i are lost',
  async (lost) => {
    expect(await messagesSent(lost, 7)).toBe(lost + 1)
  },
)

test('sends 20 messages when systemd does not report the state of the unit', async () => {
  expect(await messagesSent(0, 77)).toBe(20)
})
