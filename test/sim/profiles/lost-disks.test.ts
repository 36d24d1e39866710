import { testProfile } from '../fixed-schedules.ts'

testProfile('lost-disks', [
  'several disks lost at once',
  'member that rejoined without its disk',
  'lost disk restored',
])
