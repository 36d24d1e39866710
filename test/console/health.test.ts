import { expect, test } from 'vitest'
import type { MemberResponse } from '../../src/console/api-types.ts'
import { healthOf } from '../../src/console/page/frame/health.ts'

const quiet = { lengthMs: 1000, writes: 0, reads: 0, syncMs: 2, delayMs: 1 }

/** Members a, b and c as seen from the leader a. Those in `absent` are unreachable. */
function answer(absent: string, fields: Partial<MemberResponse> = {}): MemberResponse {
  const members = ['a', 'b', 'c'].map((id) => ({
    id,
    name: `member ${id}`,
    clientUrls: [],
    isLearner: false,
    isReachable: !absent.includes(id),
    roundTripMs: null,
    absentTime: null,
    lag: null,
    progress: null,
    snapshot: null,
  }))
  return {
    clusterName: 'test',
    oldest: null,
    leader: 'a',
    time: 0,
    caller: { user: '', isAuthEnabled: false, isAdministrator: true, permissions: [] },
    memberId: 'a',
    term: 2,
    version: '3.6.0',
    revision: 9,
    keyCount: 1,
    diskBytes: 1000,
    usedBytes: 500,
    quotaBytes: 1000,
    alarms: [],
    isStandby: false,
    isFenced: false,
    members,
    raft: { role: 'leader', commit: 9, applied: 9, firstIndex: 1, lastIndex: 9, elections: [] },
    seconds: [quiet],
    ...fields,
  }
}

test.each([
  ['', {}, { level: 'good', text: 'healthy', values: { leader: 'member a', count: 3 } }],
  ['', { isBackupFailing: true }, { level: 'warn', text: 'backupFailing' }],
  ['b', {}, { level: 'warn', text: 'lastOne', values: { names: 'member b' } }],
  [
    'bc',
    { leader: '' },
    { level: 'bad', text: 'noLeader', values: { reachable: 1, count: 3, needed: 2 } },
  ],
  ['b', { leader: '' }, { level: 'bad', text: 'electing' }],
  ['b', { alarms: ['NOSPACE'], hasMemoryStop: true }, { level: 'bad', text: 'memoryStop' }],
  ['b', { alarms: ['NOSPACE'] }, { level: 'bad', text: 'noSpace' }],
  ['', { alarms: ['NOSPACE', 'CORRUPT'], leader: '' }, { level: 'bad', text: 'corrupt' }],
  ['', { alarms: ['CORRUPT'], isFenced: true }, { level: 'bad', text: 'fenced' }],
  ['', { isStandby: true }, { level: 'good', text: 'standby' }],
  [
    '',
    { isStandby: true, standby: { health: 'good' as const, lagMs: 1200 } },
    { level: 'good', text: 'standbyInStep', values: { seconds: 2 } },
  ],
  [
    'b',
    { standby: { health: 'behind' as const, lagMs: null } },
    { level: 'bad', text: 'standbyBehind' },
  ],
  [
    '',
    { standby: { health: 'broken' as const, lagMs: 0 } },
    { level: 'bad', text: 'standbyBroken' },
  ],
  ['', { usedBytes: 850 }, { level: 'warn', text: 'nearlyFull', values: { percent: 85 } }],
  [
    '',
    { seconds: [{ ...quiet, syncMs: 1500 }, quiet], usedBytes: 999 },
    { level: 'warn', text: 'slowDisk', values: { duration: '1.5 s' } },
  ],
  [
    '',
    { seconds: [{ ...quiet, delayMs: 700 }] },
    { level: 'warn', text: 'slowThread', values: { duration: '700 ms' } },
  ],
])('reports the worst problem with "%s" unreachable and %o', (absent, fields, expected) => {
  expect(healthOf(answer(absent, fields))).toEqual(expected)
})

test('a problem that ended over a minute ago is no longer reported', () => {
  const seconds = [{ ...quiet, syncMs: 9000 }, ...Array.from({ length: 60 }, () => quiet)]
  expect(healthOf(answer('', { seconds }))).toHaveProperty('text', 'healthy')
})

test('a single member is healthy when it is the leader', () => {
  const { members } = answer('')
  const alone = answer('', { members: members.slice(0, 1) })
  expect(healthOf(alone)).toEqual({ level: 'good', text: 'healthyAlone' })
})

test('a member that is over 1,000 entries behind is named', () => {
  const behind = (lag: number): MemberResponse => {
    const { members } = answer('')
    return answer('', { members: members.map((one) => (one.id === 'c' ? { ...one, lag } : one)) })
  }
  expect(healthOf(behind(1000)).level).toBe('good')
  expect(healthOf(behind(1001))).toMatchObject({ text: 'lagging', values: { names: 'member c' } })
})
