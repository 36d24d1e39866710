/** Formats the start of a value for one line. */

import type { Excerpt } from '../../revert-types.ts'
import { fromBase64, escaped, type Bytes } from '../bytes.ts'
import { kubernetesLabel } from '../kubernetes-label.ts'

export function excerptText({ value, size }: Excerpt, maxBytes: number): string {
  const bytes = fromBase64(value)
  const label = kubernetesLabel(bytes)
  if (label !== undefined) return label
  const start = bytes.slice(0, maxBytes)
  // A cut may split the last character, which would turn the whole text into escapes.
  const whole = start.length < size ? start.replace(/[\xc2-\xf4][\x80-\xbf]{0,3}$/, '') : start
  // Unlike a key's name, an excerpt is never read back, so its backslashes need no escape.
  const text = escaped(whole.replace(/[\t\n\r ]+/g, ' ') as Bytes).replaceAll('\\x5c', '\\')
  if (size === 0) return '""'
  return start.length < size ? `${text}…` : text
}
