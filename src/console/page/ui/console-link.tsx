/** Links to another member's console through its client URL. */

import type { JSX } from 'preact'
import { linkTo, type Page } from '../route.ts'

interface ConsoleLinkProps {
  readonly url: string
  readonly page: Page
  /** Defaults to the URL. */
  readonly text?: string
}

export function ConsoleLink({ url, page, text = url }: ConsoleLinkProps): JSX.Element {
  if (!/^https?:/.test(url)) return <>{text}</>
  return <a href={`${url}/ui/${linkTo(page)}`}>{text}</a>
}
