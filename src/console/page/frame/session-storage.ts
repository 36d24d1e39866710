/**
 * Keeps the token in sessionStorage, where it survives a reload and is gone when the tab closes. A
 * tab that needs a login asks the open ones for theirs, and logging out reaches all of them.
 */

import { effect } from '@preact/signals'
import { clearParameters } from '../route.ts'
import { logOut, needsLogin, session, startSession, type Session } from '../session.ts'

type Message =
  | { readonly type: 'wanted' | 'logged-out' }
  | { readonly type: 'session'; readonly session: Session }

export function keepSession(): void {
  // A proxy may serve the consoles of several clusters from one origin.
  const name = `quorate.session ${location.pathname}`
  const tabs = new BroadcastChannel(name)
  const tell: (message: Message) => void = tabs.postMessage.bind(tabs)
  let previous = JSON.parse(sessionStorage.getItem(name) ?? 'null') as Session | null
  startSession(previous)

  effect(() => {
    const current = session.value
    const isNeeded = needsLogin.value
    if (current === null) sessionStorage.removeItem(name)
    else sessionStorage.setItem(name, JSON.stringify(current))
    if (current !== previous)
      tell(current ? { type: 'session', session: current } : { type: 'logged-out' })
    else if (isNeeded) tell({ type: 'wanted' })
    // The address may name a key that the next user may not read.
    if (previous !== null && current === null && isNeeded) clearParameters()
    previous = current
  })
  tabs.addEventListener('message', ({ data }: MessageEvent<Message>) => {
    const own = session.value
    if (data.type === 'session') {
      const isUsable =
        own === null || (own.user === data.session.user && own.token !== data.session.token)
      if (needsLogin.value && isUsable) startSession(data.session)
    } else if (own === null) return
    else if (data.type === 'logged-out') logOut()
    else if (!needsLogin.value) tell({ type: 'session', session: own })
  })
}
