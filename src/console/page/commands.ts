/** The actions that the command palette offers. Components add theirs while they are mounted. */

import { useEffect, useRef } from 'preact/hooks'

export interface Command {
  /** Empty for a shortcut that the palette does not list. */
  readonly title: string
  /** Quiet text beside the title. The palette searches it too. */
  readonly hint?: string
  /**
   * Keys that run the command while no field has the focus: one, such as `e`, or two in a row, such
   * as `g k`. Names are those of `KeyboardEvent.key`.
   */
  readonly shortcut?: string
  readonly run: () => void
}

const sources = new Set<() => readonly Command[]>()

/** Offers commands while the component is mounted. `list` is called whenever they are needed. */
export function useCommands(list: () => readonly Command[]): void {
  const latest = useRef(list)
  latest.current = list
  useEffect(() => {
    const source = (): readonly Command[] => latest.current()
    sources.add(source)
    return () => void sources.delete(source)
  }, [])
}

/**
 * Returns the commands of the most recently mounted components first: the page's, then the menu's.
 */
export function currentCommands(): Command[] {
  return [...sources].toReversed().flatMap((source) => source())
}
