/** The serving member's view of the cluster. One poll keeps it current for all pages. */

import { batch, computed, signal } from '@preact/signals'
import type { MemberRequest, MemberResponse } from '../api-types.ts'
import { ask, isSilence } from './server.ts'
import { needsLogin, session, startSession, userSignal } from './session.ts'
import { t } from './texts.ts'

const POLL_MS = 1000
/** A hidden tab still polls now and then, because an unused token expires. */
const HIDDEN_POLL_MS = 60_000
/** A member that hangs, or whose machine is gone, never closes the connection. */
const TIMEOUT_MS = 6000
/** Only the charts need the past seconds, and they ask for them themselves. */
const REQUEST: MemberRequest = { seconds: 1 }

/** The latest response, which is kept while the member is not responding. */
export const member = userSignal<MemberResponse | undefined>(undefined)
/** When the member stopped responding; undefined while it responds. */
export const silentSince = signal<number | undefined>(undefined)
/** The error of the latest poll, if it failed. */
export const pollError = signal<unknown>(undefined)
/**
 * The member's clock in Unix milliseconds; the browser's may be wrong. It stops while the member is
 * silent, so that the ages in its last known state do not grow.
 */
export const now = signal(Date.now())

/** Before a login, only the address tells clusters apart. */
export const clusterName = computed(() => member.value?.clusterName ?? location.host)

export const hasLeader = computed(() => member.value?.leader !== '')

export const isStandby = computed(() => member.value?.isStandby === true)

/** A sentence that says why no write can succeed right now, if that is so. */
export const writeBlocker = computed(() => {
  if (silentSince.value !== undefined) return t('silentWarning')
  if (!hasLeader.value) return t('noLeaderWarning')
  return isStandby.value ? t('standbyWarning') : undefined
})

/** Returns the member's name, or its id if it has no name yet. */
export function nameOf({ members }: MemberResponse, id: string): string {
  return members.find((member) => member.id === id)?.name || id
}

let clockOffsetMs = 0

/** Like `now`, to the millisecond. */
export function serverTime(): number {
  return Date.now() + clockOffsetMs
}

/** Polls for as long as the tab is open. */
export function followCluster(): void {
  const poll = async (): Promise<void> => {
    const isDue = serverTime() - (member.value?.time ?? 0) > HIDDEN_POLL_MS
    if (!document.hidden || isDue) await refreshCluster()
    setTimeout(() => void poll(), POLL_MS)
  }
  void poll()
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden && !needsLogin.value) void refreshCluster()
  })
}

/** Polls once, for example after a change to the user's permissions. */
export async function refreshCluster(): Promise<void> {
  const askedAt = serverTime()
  const sender = session.peek()
  try {
    const response = await ask<MemberResponse>('api/member', REQUEST, undefined, TIMEOUT_MS)
    clockOffsetMs = response.time - Date.now()
    batch(() => {
      // A response from before a login says nothing about that login.
      if (!response.caller.isAuthEnabled && sender && sender === session.peek()) startSession(null)
      member.value = response
      silentSince.value = undefined
      pollError.value = undefined
      now.value = response.time
    })
  } catch (error) {
    pollError.value = error
    if (isSilence(error)) silentSince.value ??= askedAt
  }
}
