import { OTHER_CASES, testOperatorLaws } from './operator-laws.ts'

testOperatorLaws(OTHER_CASES)
