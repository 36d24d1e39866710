/** Runs commands by their keyboard shortcuts. */

import { currentCommands } from '../commands.ts'

/** The second key of a shortcut such as `g k` must follow within this time. */
const SEQUENCE_MS = 1500

let previous = { key: '', timeStamp: 0 }

export function runShortcut(event: KeyboardEvent): void {
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return
  if (isTyping(event) || document.querySelector('dialog[open]') !== null) return
  const { key, timeStamp } = event
  const sequence = timeStamp - previous.timeStamp < SEQUENCE_MS ? `${previous.key} ${key}` : key
  const commands = currentCommands()
  const command =
    commands.find(({ shortcut }) => shortcut === sequence) ??
    commands.find(({ shortcut }) => shortcut === key)
  previous = { key: command ? '' : key, timeStamp }
  if (command === undefined) return
  event.preventDefault()
  command.run()
}

function isTyping(event: KeyboardEvent): boolean {
  // The target of an event from a shadow root, such as the editor's, is the root's host.
  const [target] = event.composedPath()
  if (!(target instanceof HTMLElement)) return false
  return target.isContentEditable || target.matches('input:not([type=checkbox]), textarea, select')
}
