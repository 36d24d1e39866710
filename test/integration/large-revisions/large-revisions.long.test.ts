import { CASES } from './cases.ts'
import { testCases } from './scenario.ts'

testCases(CASES, { ttlSeconds: 5, electionMs: 1000 })
