import { testProfile } from '../fixed-schedules.ts'

testProfile(
  'undo',
  ['key reverted', 'key left by a revert', 'feed with the hash of its cluster', 'leader change'],
  20_000,
)
