import { expect, test } from 'vitest'
import { FAULTS, missing } from './catalogue.ts'

// The matrix skips a fault that it cannot inject, which must not pass before a release.
test('this machine can inject every fault of the matrix', () => {
  expect(missing({ faults: FAULTS, nodes: 3 })).toBeUndefined()
})
