import { TEST_FACTOR } from '../../support/test-factor.ts'
import { casesOf } from './cases.ts'
import { testCases } from './scenario.ts'

testCases(casesOf(TEST_FACTOR), { ttlSeconds: 5, electionMs: 1000 })
