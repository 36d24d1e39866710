import { describe } from 'vitest'
import { OTHER_FAULTS, testLawsUnder } from './law-runs.ts'

describe('the laws', () => {
  testLawsUnder(OTHER_FAULTS)
})
