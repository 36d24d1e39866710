import { CASES, isSampled } from './cases.ts'
import { testCases } from './scenario.ts'

testCases(CASES.filter((one) => !isSampled(one)))
