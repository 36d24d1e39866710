/** The menu: the pages, the user, and the switches for language and theme. */

import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { clusterName } from '../cluster-state.ts'
import { useCommands, type Command } from '../commands.ts'
import { language } from '../language.ts'
import { goTo, linkTo, PAGES, parameter, route, type MenuPage } from '../route.ts'
import { isLoggedOut, session, user } from '../session.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { logOut } from './logout.tsx'
import { OwnPassword } from './own-password.tsx'
import { isDark, switchLanguage, switchTheme } from './preferences.ts'
import { t } from './texts.ts'

/** Each page opens with `g` and then its letter. */
const LETTERS: Readonly<Record<MenuPage, string>> = {
  overview: 'o',
  keys: 'k',
  history: 'h',
  live: 'v',
  locks: 'l',
  services: 's',
  metrics: 'm',
  clients: 'c',
  raft: 'r',
  slow: 'w',
  access: 'a',
}
/** The first page of each group in the menu. */
const GROUP_STARTS: ReadonlySet<MenuPage> = new Set(['keys', 'locks', 'metrics'])

export function Menu(): JSX.Element {
  const theme = t(isDark.value ? 'lightTheme' : 'darkTheme')
  useCommands(() => [
    ...PAGES.map((page) => ({
      title: t(page),
      shortcut: `g ${LETTERS[page]}`,
      run: () => goTo(page),
    })),
    ...keyCommands(),
    { title: theme, run: switchTheme },
    { title: t('language'), hint: t('switchLanguage'), run: switchLanguage },
    ...(user.value === '' ? [] : [{ title: t('logOut'), run: logOut }]),
  ])
  return (
    <header class="menu">
      <a class="brand" href={linkTo('overview')}>
        <img src="icon.svg" alt="" width="22" height="22" />
        <span>
          Quorate
          <small title={clusterName.value}>{clusterName.value}</small>
        </span>
      </a>
      {!isLoggedOut.value && <Pages />}
      <div class="settings">
        {IS_READ_ONLY && <span class="badge">{t('readOnly')}</span>}
        {user.value !== '' && (
          <p class="user">
            <span title={user.value}>{user.value}</span>
            <button type="button" class="link" onClick={logOut}>
              {t('logOut')}
            </button>
          </p>
        )}
        {session.value !== null && session.value.issuer === undefined && !IS_READ_ONLY && (
          <OwnPassword />
        )}
        <button
          type="button"
          class="link"
          lang={language.value === 'en' ? 'zh' : 'en'}
          onClick={switchLanguage}
        >
          {t('language')}
        </button>
        <button
          type="button"
          class="link theme"
          aria-label={theme}
          title={theme}
          onClick={switchTheme}
        />
      </div>
    </header>
  )
}

/** Offers the other pages' views of the key or the folder that is open. */
function keyCommands(): Command[] {
  const key = parameter('key')
  const folder = parameter('folder')
  const name = key ?? folder
  if (name === undefined) return []
  const views = [
    ['live', t('watchLive', { name }), { folder: name }],
    ['access', t('whoMayAccess', { name }), { key: name }],
  ] as const
  return views
    .filter(([page]) => page !== route.value.page)
    .map(([page, title, parameters]) => ({ title, run: () => goTo(page, parameters) }))
}

function Pages(): JSX.Element {
  const { page } = route.value
  const nav = useRef<HTMLElement>(null)
  // On a phone, the pages are one row that scrolls. `scrollIntoView` would move the start of the
  // tab order.
  useEffect(() => {
    const link = nav.current?.querySelector<HTMLElement>('[aria-current]')
    if (link) nav.current?.scrollTo(link.offsetLeft - innerWidth / 3, 0)
  }, [page, language.value])
  return (
    <nav ref={nav} aria-label={t('pages')}>
      {PAGES.map((name) => (
        <a
          key={name}
          href={linkTo(name)}
          class={GROUP_STARTS.has(name) ? 'group-start' : undefined}
          aria-current={name === page ? 'page' : undefined}
          data-shortcut={`g ${LETTERS[name]}`}
        >
          {t(name)}
        </a>
      ))}
    </nav>
  )
}
