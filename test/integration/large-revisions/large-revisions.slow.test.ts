import { testCases } from './scenario.ts'

testCases([{ mib: 128, way: 'a revocation', shape: 'large values' }], {
  ttlSeconds: 60,
  electionMs: 5000,
})
