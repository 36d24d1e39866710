/** A row of the table of users or of roles. */

import type { ComponentChildren, JSX } from 'preact'
import { t } from './texts.ts'

interface ChipRowProps {
  readonly name: string
  /** Undefined if the user may not make changes. */
  readonly onRemove: (() => void) | undefined
  /** A button before Remove. */
  readonly action?: ComponentChildren
  readonly children: ComponentChildren
}

export function ChipRow({ name, onRemove, action, children }: ChipRowProps): JSX.Element {
  return (
    <tr>
      <th scope="row">{name}</th>
      <td class="wide">
        <div class="chips">{children}</div>
      </td>
      <td class="number">
        {action}
        {onRemove && (
          <button type="button" class="link danger" onClick={onRemove}>
            {t('remove')}
          </button>
        )}
      </td>
    </tr>
  )
}
