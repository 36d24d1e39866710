import { it } from 'vitest'
import { expectCorrectRun } from './short-run.ts'

it('the history stays correct under kill -9 of the leader, a one-way partition and compactions', () =>
  expectCorrectRun(['cut-one-way', 'compact', 'kill-leader'], 4))
