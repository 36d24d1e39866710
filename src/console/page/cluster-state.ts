/** The serving member's view of the cluster. One poll keeps it current for all pages. */

import { batch, computed, effect, signal } from '@preact/signals'
import type { MemberRequest, MemberResponse } from '../api-types.ts'
import { ask, isSilence } from './server.ts'
import { isLoggedOut } from './session.ts'
import { t } from './texts.ts'

const POLL_MS = 1000
/** A member that hangs, or whose machine is gone, never closes the connection. */
const TIMEOUT_MS = 6000
/** The health summary looks at the last minute. */
const REQUEST: MemberRequest = { seconds: 60 }

/** The latest response, which is kept while the member is not responding. */
export const member = signal<MemberResponse | undefined>(undefined)
/** When the member stopped responding; undefined while it responds. */
export const silentSince = signal<number | undefined>(undefined)
/** The member's clock in Unix milliseconds, updated every second. The browser's may be wrong. */
export const now = signal(Date.now())

export const hasLeader = computed(() => member.value?.leader !== '')

/** A sentence that says why no write can succeed right now, if that is so. */
export const writeBlocker = computed(() => {
  if (silentSince.value !== undefined) return t('silentWarning')
  return hasLeader.value ? undefined : t('noLeaderWarning')
})

let clockOffsetMs = 0

/** Polls for as long as the tab is open. */
export function followCluster(): void {
  setInterval(() => (now.value = Date.now() + clockOffsetMs), POLL_MS)
  effect(() => {
    if (isLoggedOut.value) member.value = undefined
  })
  const poll = async (): Promise<void> => {
    if (!document.hidden || member.value === undefined) await refreshCluster()
    setTimeout(() => void poll(), POLL_MS)
  }
  void poll()
}

/** Polls once, for example after a change to the user's permissions. */
export async function refreshCluster(): Promise<void> {
  const askedAt = Date.now() + clockOffsetMs
  try {
    const response = await ask<MemberResponse>('api/member', REQUEST, undefined, TIMEOUT_MS)
    clockOffsetMs = response.time - Date.now()
    batch(() => {
      member.value = response
      silentSince.value = undefined
      now.value = response.time
    })
  } catch (error) {
    if (isSilence(error)) silentSince.value ??= askedAt
  }
}
