/** The buttons that log in at an OpenID Connect issuer, and the return from there. */

import { signal, useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLoaded } from '../loaded.ts'
import { ask } from '../server.ts'
import { startSession } from '../session.ts'
import { Problem } from '../ui/problem.tsx'
import { t } from './texts.ts'

/** Stays in this tab's sessionStorage while the browser is at the issuer. */
interface Departure {
  readonly attempt: { readonly issuer: string }
  /** The page to return to. */
  readonly hash: string
}

const STORED = `quorate.login ${location.pathname}`

const problem = signal<unknown>(undefined)
const isFinishing = signal(false)

export function CompanyLogin(): JSX.Element | null {
  const issuers = useSignal<readonly string[]>([])
  const load = async (): Promise<void> => {
    issuers.value = (await ask<{ issuers?: string[] }>('v3/login/issuers', {})).issuers ?? []
  }
  useLoaded(load, useSignal(), [])
  if (issuers.value.length === 0) return null
  return (
    <div class="company-login stack">
      {issuers.value.map((issuer) => (
        <button
          key={issuer}
          type="button"
          class="primary"
          title={issuer}
          aria-busy={isFinishing.value}
          onClick={() => void leaveFor(issuer).catch((error: unknown) => (problem.value = error))}
        >
          {t('logInWith', { name: new URL(issuer).host })}
        </button>
      ))}
      <Problem error={problem.value} />
    </div>
  )
}

/** Runs when the page loads. It does nothing unless this tab has begun a login. */
export async function finishCompanyLogin(): Promise<void> {
  const departure = JSON.parse(sessionStorage.getItem(STORED) ?? 'null') as Departure | null
  const query = location.search
  if (departure === null || !new URLSearchParams(query).has('state')) return
  const { attempt, hash } = departure
  sessionStorage.removeItem(STORED)
  // This takes the code out of the address bar and the history.
  history.replaceState(null, '', location.pathname + hash)
  dispatchEvent(new HashChangeEvent('hashchange'))
  isFinishing.value = true
  try {
    const request = { attempt, query }
    const { user, token } = await ask<{ user: string; token: string }>('v3/login/finish', request)
    startSession({ user, token, issuer: attempt.issuer })
  } catch (error) {
    problem.value = error
  } finally {
    isFinishing.value = false
  }
}

async function leaveFor(issuer: string): Promise<void> {
  problem.value = undefined
  const request = { issuer, redirect_uri: location.origin + location.pathname }
  const { url, attempt } = await ask<Departure & { url: string }>('v3/login/begin', request)
  const departure: Departure = { attempt, hash: location.hash }
  sessionStorage.setItem(STORED, JSON.stringify(departure))
  location.assign(url)
}
