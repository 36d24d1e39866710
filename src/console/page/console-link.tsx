/** Leads to the console of another member, by the URL that it gives to clients. */

import type { JSX } from 'preact'
import { linkTo, type Page } from './route.ts'

interface ConsoleLinkProps {
  readonly url: string
  readonly page: Page
  /** The URL itself when absent. */
  readonly text?: string
}

export function ConsoleLink({ url, page, text = url }: ConsoleLinkProps): JSX.Element {
  if (!/^https?:/.test(url)) return <>{text}</>
  return <a href={`${url}/ui/${linkTo(page)}`}>{text}</a>
}
