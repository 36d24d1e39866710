import { describe } from 'vitest'
import { SAMPLED_FAULTS, testLawsUnder } from './law-runs.ts'

describe('the laws', () => {
  testLawsUnder(SAMPLED_FAULTS)
})
