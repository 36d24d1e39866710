import { expect, test } from 'vitest'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { drills } from './drill-command.ts'

test('the laws of backups hold in further drills', () => {
  const count = 4 * TEST_FACTOR
  const stdout = expect.stringMatching(`^drills ${count}, failed 0, `)
  expect(drills('--from', '5', '--count', `${count}`)).toEqual({ status: 0, stdout })
})

test('the laws hold for encrypted backups whose key changes', () => {
  const stdout = expect.stringMatching(`^drills ${TEST_FACTOR}, failed 0, `)
  expect(drills('--encrypted', '--from', '4', '--count', `${TEST_FACTOR}`)).toEqual({
    status: 0,
    stdout,
  })
})
