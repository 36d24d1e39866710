/** Keeps the current page and its parameters in the URL fragment, as in `#keys?key=/a`. */

import { signal } from '@preact/signals'

/** In menu order. */
export const PAGES = [
  ...(['overview', 'keys', 'history', 'live', 'locks', 'services'] as const),
  ...(['metrics', 'clients', 'raft', 'slow', 'access'] as const),
] as const

/** Only links lead to these. */
const UNLISTED_PAGES = ['past'] as const

export type MenuPage = (typeof PAGES)[number]
export type Page = MenuPage | (typeof UNLISTED_PAGES)[number]
export type Parameters = Readonly<Record<string, string | undefined>>

export interface Route {
  readonly page: Page
  readonly parameters: URLSearchParams
}

export const route = signal(readRoute(location.hash))

addEventListener('hashchange', () => (route.value = readRoute(location.hash)))

function readRoute(hash: string): Route {
  const [name = '', query = ''] = hash.replace(/^#\/?/, '').split(/\?(.*)/s)
  const page = [...PAGES, ...UNLISTED_PAGES].find((one) => one === name) ?? 'overview'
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

/** Returns a parameter of the current address. */
export function parameter(name: string): string | undefined {
  return route.value.parameters.get(name) ?? undefined
}

/**
 * Changes parameters of the current address without adding a history entry, as for a filter that
 * changes with each keystroke. Undefined removes a parameter.
 */
export function setParameters(changes: Parameters): void {
  const { page, parameters } = route.peek()
  replaceWith(linkTo(page, { ...Object.fromEntries(parameters), ...changes }))
}

export function clearParameters(): void {
  replaceWith(linkTo(route.peek().page))
}

function replaceWith(link: string): void {
  history.replaceState(history.state, '', link)
  route.value = readRoute(link)
}
