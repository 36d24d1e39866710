/** Summarizes the cluster's health in one sentence: the worst known problem and its cause. */

import type { MemberResponse, MemberState, Second } from '../../api-types.ts'
import { durationText } from '../time-text.ts'
import type { t } from './texts.ts'

export interface Health {
  readonly level: 'good' | 'warn' | 'bad'
  readonly text: Parameters<typeof t>[0]
  readonly values?: Readonly<Record<string, string | number>>
}

/** Users notice syncs this slow, and etcd warns at the same threshold. */
const SLOW_SYNC_MS = 1000
/** Half the election timeout. */
const STALL_MS = 500
/** As for `quorate doctor`. */
const LAGGING_ENTRIES = 1000
const NEARLY_FULL = 0.8
const MINUTE = 60

export function healthOf(response: MemberResponse): Health {
  return (
    refusalOf(response) ??
    standbyFaultOf(response) ??
    absenceOf(response) ??
    lagOf(response) ??
    slownessOf(response.seconds.slice(-MINUTE)) ??
    fullnessOf(response) ??
    backupFaultOf(response) ??
    healthySummary(response)
  )
}

/** Returns the member's name, or its id if it has no name yet. */
export function nameOf({ members }: MemberResponse, id: string): string {
  return members.find((member) => member.id === id)?.name || id
}

/** Returns the reason why writes are refused, if they are. */
function refusalOf(response: MemberResponse): Health | undefined {
  const { leader, alarms, members, isFenced, hasMemoryStop } = response
  if (isFenced) return { level: 'bad', text: 'fenced' }
  if (alarms.includes('CORRUPT')) return { level: 'bad', text: 'corrupt' }
  if (leader === '') {
    const voters = members.filter(({ isLearner }) => !isLearner)
    const reachable = voters.filter(({ isReachable }) => isReachable).length
    const needed = majorityOf(voters.length)
    if (reachable >= needed) return { level: 'bad', text: 'electing' }
    return { level: 'bad', text: 'noLeader', values: { reachable, count: voters.length, needed } }
  }
  if (hasMemoryStop === true) return { level: 'bad', text: 'memoryStop' }
  return alarms.includes('NOSPACE') ? { level: 'bad', text: 'noSpace' } : undefined
}

function standbyFaultOf({ standby }: MemberResponse): Health | undefined {
  if (standby === undefined || standby.health === 'good') return undefined
  return { level: 'bad', text: standby.health === 'broken' ? 'standbyBroken' : 'standbyBehind' }
}

function backupFaultOf({ isBackupFailing }: MemberResponse): Health | undefined {
  return isBackupFailing ? { level: 'warn', text: 'backupFailing' } : undefined
}

function absenceOf(response: MemberResponse): Health | undefined {
  const absent = response.members.filter(({ isReachable }) => !isReachable)
  if (absent.length === 0) return undefined
  const voters = response.members.filter(({ isLearner }) => !isLearner)
  const present = voters.filter(({ isReachable }) => isReachable).length
  const names = absent.map(({ id }) => nameOf(response, id)).join(', ')
  const isLast = present <= majorityOf(voters.length)
  return { level: 'warn', text: isLast ? 'lastOne' : 'unreachable', values: { names } }
}

export function isBehind({ lag, trend }: MemberState): boolean {
  return trend !== undefined || (lag ?? 0) > LAGGING_ENTRIES
}

function lagOf(response: MemberResponse): Health | undefined {
  const lagging = response.members.filter(isBehind)
  if (lagging.length === 0) return undefined
  const names = lagging.map(({ id }) => nameOf(response, id)).join(', ')
  return { level: 'warn', text: 'lagging', values: { names, count: lagging.length } }
}

function slownessOf(seconds: readonly Second[]): Health | undefined {
  const syncMs = Math.max(0, ...seconds.map((second) => second.syncMs))
  if (syncMs >= SLOW_SYNC_MS) {
    return { level: 'warn', text: 'slowDisk', values: { duration: durationText(syncMs) } }
  }
  const delayMs = Math.max(0, ...seconds.map((second) => second.delayMs))
  if (delayMs < STALL_MS) return undefined
  return { level: 'warn', text: 'slowThread', values: { duration: durationText(delayMs) } }
}

function fullnessOf({ usedBytes, quotaBytes }: MemberResponse): Health | undefined {
  const part = quotaBytes === 0 ? 0 : usedBytes / quotaBytes
  if (part < NEARLY_FULL) return undefined
  return { level: 'warn', text: 'nearlyFull', values: { percent: Math.round(part * 100) } }
}

function healthySummary(response: MemberResponse): Health {
  const count = response.members.length
  const lagMs = response.standby?.lagMs
  if (typeof lagMs === 'number') {
    return { level: 'good', text: 'standbyInStep', values: { seconds: Math.ceil(lagMs / 1000) } }
  }
  if (response.isStandby) return { level: 'good', text: 'standby' }
  if (count === 1) return { level: 'good', text: 'healthyAlone' }
  const leader = nameOf(response, response.leader)
  return { level: 'good', text: 'healthy', values: { leader, count } }
}

function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1
}
