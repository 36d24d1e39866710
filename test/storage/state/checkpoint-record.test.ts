import { expect, test } from 'vitest'

import { chooseCheckpoint } from '../../../src/storage/state/checkpoint-record.ts'

const older = { sequence: 4, checkpoint: Buffer.from('older') }
const newer = { sequence: 5, checkpoint: Buffer.from('newer') }

test.each([
  [[newer, older], newer, [1]],
  [[older, newer], newer, [0]],
  [[newer, newer], newer, []],
  [[newer, 'absent'], newer, [1]],
  [['damaged', older], older, [0]],
] as const)('picks the newest good copy of %j', (copies, copy, stale) => {
  expect(chooseCheckpoint(copies)).toEqual({ kind: 'found', copy, stale })
})

test('reports damage if no copy is good, unless none was ever written', () => {
  expect(chooseCheckpoint(['absent', 'absent'])).toEqual({ kind: 'none' })
  expect(chooseCheckpoint(['damaged', 'absent'])).toEqual({ kind: 'damaged' })
  expect(chooseCheckpoint(['damaged', 'damaged'])).toEqual({ kind: 'damaged' })
})
