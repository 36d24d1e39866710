import { fstatSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { isJournal } from '../../../src/server/monitoring/journal.ts'

test('takes a stream for the journal only if systemd names that very stream', () => {
  const { dev, ino } = fstatSync(2, { bigint: true })
  const results = [`${dev}:${ino}`, `${dev}:${ino + 1n}`, undefined].map((value) => {
    vi.stubEnv('JOURNAL_STREAM', value)
    return isJournal('stderr')
  })
  expect(results).toEqual([true, false, false])
})
