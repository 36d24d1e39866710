import { testProfile } from '../fixed-schedules.ts'

testProfile('tight-limits', ['two candidates in one term', 'snapshot installed', 'member removed'])
