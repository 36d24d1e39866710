/** How the cluster is, in one sentence: the worst that is known, with its cause. */

import type { MemberAnswer, Second } from '../answers.ts'
import type { TextName } from './texts-en.ts'

export interface Health {
  readonly level: 'good' | 'warn' | 'bad'
  readonly text: TextName
  readonly values?: Readonly<Record<string, string | number>>
}

/** From here on people notice it: etcd warns of syncs that take as long. */
const SLOW_SYNC_MS = 1000
/** Half of the time after which a member that hears nothing stands for election. */
const HELD_UP_MS = 500
const NEARLY_FULL = 0.8
const MINUTE = 60

export function healthOf(answer: MemberAnswer): Health {
  return (
    refusalOf(answer) ??
    absenceOf(answer) ??
    slownessOf(answer.seconds.slice(-MINUTE)) ??
    fullnessOf(answer) ??
    soundness(answer)
  )
}

/** The name, or the id until there is one. */
export function nameOf({ members }: MemberAnswer, id: string): string {
  return members.find((member) => member.id === id)?.name || id
}

/** Why writes are not taken. */
function refusalOf({ leader, alarms, members }: MemberAnswer): Health | undefined {
  if (alarms.includes('CORRUPT')) return { level: 'bad', text: 'corrupt' }
  if (leader === '') {
    const voters = members.filter(({ isLearner }) => !isLearner)
    const reachable = voters.filter(({ isReachable }) => isReachable).length
    const needed = majorityOf(voters.length)
    if (reachable >= needed) return { level: 'bad', text: 'electing' }
    return { level: 'bad', text: 'noLeader', values: { reachable, count: voters.length, needed } }
  }
  return alarms.includes('NOSPACE') ? { level: 'bad', text: 'noSpace' } : undefined
}

function absenceOf(answer: MemberAnswer): Health | undefined {
  const absent = answer.members.filter(({ isReachable }) => !isReachable)
  if (absent.length === 0) return undefined
  const voters = answer.members.filter(({ isLearner }) => !isLearner)
  const present = voters.filter(({ isReachable }) => isReachable).length
  const names = absent.map(({ id }) => nameOf(answer, id)).join(', ')
  const isLast = present <= majorityOf(voters.length)
  return { level: 'warn', text: isLast ? 'lastOne' : 'unreachable', values: { names } }
}

function slownessOf(seconds: readonly Second[]): Health | undefined {
  const syncMs = Math.max(0, ...seconds.map((second) => second.syncMs))
  if (syncMs >= SLOW_SYNC_MS) {
    return { level: 'warn', text: 'slowDisk', values: { ms: Math.round(syncMs) } }
  }
  const delayMs = Math.max(0, ...seconds.map((second) => second.delayMs))
  if (delayMs < HELD_UP_MS) return undefined
  return { level: 'warn', text: 'slowThread', values: { ms: Math.round(delayMs) } }
}

function fullnessOf({ usedBytes, quotaBytes }: MemberAnswer): Health | undefined {
  const part = quotaBytes === 0 ? 0 : usedBytes / quotaBytes
  if (part < NEARLY_FULL) return undefined
  return { level: 'warn', text: 'nearlyFull', values: { percent: Math.round(part * 100) } }
}

function soundness(answer: MemberAnswer): Health {
  const count = answer.members.length
  if (count === 1) return { level: 'good', text: 'healthyAlone' }
  const leader = nameOf(answer, answer.leader)
  return { level: 'good', text: 'healthy', values: { leader, count } }
}

function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1
}
