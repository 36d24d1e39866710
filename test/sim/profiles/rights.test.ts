import { testProfile } from '../fixed-schedules.ts'

testProfile('rights', [
  'allowed by a permission',
  'refused for lack of permission',
  'watch ended by a revoked permission',
  'snapshot installed',
  'leader change',
])
