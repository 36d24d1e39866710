/** What a flag is, and the kinds of values that several flags take. */

import { anyText, boolean, duration, urlsOr, type Parsed } from '../flag-values.ts'
import { PEER_SCHEMES } from '../server-url.ts'

export interface Flag<T> {
  /** What stands for the value in the help text; `true|false` may be left out on a command line. */
  readonly placeholder: string
  /** In the form that `parse` takes. */
  readonly default: string
  /** Shown in the help text instead of `default`. */
  readonly shownDefault?: string
  readonly description: string
  readonly parse: (text: string) => Parsed<T>
}

const DEFAULT_CLIENT_URL = 'http://localhost:2379'
const DEFAULT_PEER_URL = 'http://localhost:2380'

export const BOOLEAN = { placeholder: 'true|false', parse: boolean } as const
export const DURATION = { placeholder: 'duration', parse: duration } as const
export const FILE = { placeholder: 'file', default: '', parse: anyText } as const

export const CLIENT_URLS = {
  placeholder: 'urls',
  default: DEFAULT_CLIENT_URL,
  parse: urlsOr(DEFAULT_CLIENT_URL, ['http', 'https', 'unix', 'unixs']),
} as const
export const PEER_URLS = {
  placeholder: 'urls',
  default: DEFAULT_PEER_URL,
  parse: urlsOr(DEFAULT_PEER_URL, PEER_SCHEMES),
} as const
export const HTTP_URLS = {
  placeholder: 'urls',
  default: '',
  shownDefault: 'none',
  parse: urlsOr(undefined, ['http', 'https']),
} as const
