import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { TEST_FACTOR } from '../../../support/test-factor.ts'
import { RECOVERY_MUTANTS } from './recovery-mutants.ts'

function drills(...flags: string[]): { status: number | null; stdout: string } {
  const words = ['scripts/sim.mjs', 'drills', '--recovery', ...flags]
  const { status, stdout } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  return { status, stdout }
}

test('the laws of repositories and restores hold in further drills', () => {
  const count = 2 * TEST_FACTOR
  const stdout = expect.stringMatching(`^drills ${count}, failed 0, `)
  expect(drills('--from', '2', '--count', `${count}`)).toEqual({ status: 0, stdout })
})

test('the drills find each known fault of repositories and restores', () => {
  const { status, stdout } = drills('--mutants', '--count', '10')
  for (const { name } of RECOVERY_MUTANTS) expect(stdout).toContain(`${name}: caught by seed`)
  expect(status).toBe(0)
})

test('the laws hold for encrypted backups whose key changes', () => {
  const stdout = expect.stringMatching(`^drills ${TEST_FACTOR}, failed 0, `)
  expect(drills('--encrypted', '--from', '2', '--count', `${TEST_FACTOR}`)).toEqual({
    status: 0,
    stdout,
  })
})
