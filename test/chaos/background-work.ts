/** Faults that keep working after they are applied. An error is thrown when they are undone. */

import type { Site, Undo } from './ports.ts'

/** Undoing the fault waits for `running`. */
export async function inBackground(site: Site, running: Promise<void>): Promise<Undo> {
  running.catch(() => undefined) // thrown when the result is awaited
  await site.elapse(0)
  return () => running
}

/** Repeats `round` until the fault is undone, and then runs `finish`. */
export async function untilUndone(
  site: Site,
  round: () => Promise<void>,
  finish?: () => Promise<void>,
): Promise<Undo> {
  let isOver = false
  const loop = async (): Promise<void> => {
    while (!isOver) await round()
    await finish?.()
  }
  const done = await inBackground(site, loop())
  return () => {
    isOver = true
    return done()
  }
}
