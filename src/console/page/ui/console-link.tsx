/** Links to the current view in another member's console. */

import type { JSX } from 'preact'
import type { MemberState } from '../../api-types.ts'
import { linkTo, route } from '../route.ts'

/** Returns undefined if a browser cannot open any of the member's URLs. */
export function consoleOf({ clientUrls }: MemberState): string | undefined {
  const url = clientUrls.find((one) => /^https?:/.test(one))
  const { page, parameters } = route.value
  return url && `${url}/ui/${linkTo(page, Object.fromEntries(parameters))}`
}

interface ConsoleLinkProps {
  readonly member: MemberState
  /** Defaults to the member's name. */
  readonly text?: string
}

export function ConsoleLink({ member, text = member.name }: ConsoleLinkProps): JSX.Element {
  const href = consoleOf(member)
  return href === undefined ? <>{text}</> : <a href={href}>{text}</a>
}
