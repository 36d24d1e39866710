import { SAMPLED_CASES, testOperatorLaws } from './operator-laws.ts'

testOperatorLaws(SAMPLED_CASES)
