/** A modal dialog that is open while it is mounted. The browser traps and restores the focus. */

import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

interface DialogProps {
  /** The accessible name. */
  readonly label: string
  /** Called on Escape, and on a click outside. */
  readonly onClose: () => void
  readonly class?: string
  readonly children: ComponentChildren
}

export function Dialog({ label, onClose, class: name, children }: DialogProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    return () => element?.close()
  }, [])
  return (
    <dialog
      ref={dialog}
      class={name}
      aria-label={label}
      onCancel={(event) => {
        event.preventDefault()
        onClose()
      }}
      // A browser lets a page prevent only the first Escape.
      onClose={({ currentTarget }) => currentTarget.isConnected && currentTarget.showModal()}
      onMouseDown={(event) => event.target === event.currentTarget && onClose()}
    >
      <div class="dialog">{children}</div>
    </dialog>
  )
}
