import { testProfile } from '../fixed-schedules.ts'

testProfile(
  'standby',
  [
    'standby with the hash of its source',
    'write refused by a standby',
    'promotion that failed',
    'standby promoted behind a fence',
    'standby promoted by force',
    'snapshot installed',
  ],
  20_000,
)
