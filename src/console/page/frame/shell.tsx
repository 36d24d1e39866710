/** The frame around every page: navigation, language switch and logged-in user. */

import { useSignalEffect } from '@preact/signals'
import type { ComponentType, JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { AccessPage } from '../access/access-page.tsx'
import { HealthMark } from './health-mark.tsx'
import { HistoryPage } from '../history-page.tsx'
import { KeysPage } from '../keys/keys-page.tsx'
import { LivePage } from '../live/live-page.tsx'
import { LocksPage } from '../locks/locks-page.tsx'
import { Login } from './login.tsx'
import { OverviewPage } from '../overview/overview-page.tsx'
import { RaftPage } from '../cluster/raft-page.tsx'
import { linkTo, PAGES, route, type Page } from '../route.ts'
import { logOut, needsLogin, user } from '../server.ts'
import { ServicesPage } from '../services/services-page.tsx'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { SlowPage } from '../cluster/slow-page.tsx'
import { changeLanguage, language, t } from '../texts.ts'

const CONTENTS: Readonly<Record<Page, ComponentType>> = {
  keys: KeysPage,
  history: HistoryPage,
  live: LivePage,
  locks: LocksPage,
  services: ServicesPage,
  overview: OverviewPage,
  raft: RaftPage,
  slow: SlowPage,
  access: AccessPage,
}

export function Shell(): JSX.Element {
  useSignalEffect(() => {
    document.documentElement.lang = language.value
    document.title = `${t(route.value.page)} · Quorate`
  })
  const main = useRef<HTMLElement>(null)
  const { page } = route.value
  const Content = CONTENTS[page]
  return (
    <>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        {t('skip')}
      </button>
      <header>
        <a class="brand" href={linkTo('keys')} aria-label="Quorate">
          <img src="icon.svg" alt="" width="24" height="24" />
          <span>Quorate</span>
        </a>
        <nav>
          {PAGES.filter(isShown).map((name) => (
            <a key={name} href={linkTo(name)} aria-current={name === page ? 'page' : undefined}>
              {t(name)}
            </a>
          ))}
        </nav>
        <div class="around">
          {!needsLogin.value && <HealthMark />}
          {IS_READ_ONLY && <span class="badge">{t('readOnly')}</span>}
          {user.value !== '' && (
            <button type="button" class="link" onClick={logOut}>
              {t('logOut')} ({user.value})
            </button>
          )}
          <button type="button" class="link" lang={other()} onClick={changeLanguage}>
            {t('language')}
          </button>
        </div>
      </header>
      <main ref={main} tabIndex={-1}>
        {needsLogin.value ? <Login /> : <Content />}
      </main>
    </>
  )
}

/** Hides the access page unless a user is logged in. */
function isShown(name: Page): boolean {
  return name !== 'access' || user.value !== ''
}

function other(): string {
  return language.value === 'en' ? 'zh' : 'en'
}
