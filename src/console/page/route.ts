/** Keeps the current page and its parameters in the URL fragment, as in `#keys?key=/a`. */

import { signal } from '@preact/signals'

/** In menu order. */
export const PAGES = [
  ...(['keys', 'history', 'live', 'locks', 'services'] as const),
  ...(['overview', 'raft', 'slow', 'access'] as const),
] as const

export type Page = (typeof PAGES)[number]
export type Parameters = Readonly<Record<string, string | undefined>>

export interface Route {
  readonly page: Page
  readonly parameters: URLSearchParams
}

export const route = signal(readRoute(location.hash))

addEventListener('hashchange', () => (route.value = readRoute(location.hash)))

function readRoute(hash: string): Route {
  const [name = '', query = ''] = hash.replace(/^#\/?/, '').split(/\?(.*)/s)
  const page = PAGES.find((one) => one === name) ?? 'keys'
  return { page, parameters: new URLSearchParams(query) }
}

/** Returns an href, so that links can be opened in another tab. */
export function linkTo(page: Page, parameters: Parameters = {}): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined)
  const query = new URLSearchParams(given as [string, string][]).toString()
  return query === '' ? `#${page}` : `#${page}?${query}`
}

export function goTo(page: Page, parameters: Parameters = {}): void {
  location.hash = linkTo(page, parameters)
}
