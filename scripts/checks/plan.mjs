/** Turns the release checks into a list of steps, each with its size, seed and command. */

import { releaseChecks } from '../release-checks.mjs'

/** Returns the steps of the named checks, or of all. `seedOf` takes a step's id. */
export function planOf(names, isFull, seedOf) {
  const checks = releaseChecks()
  const unknown = names.find((name) => !checks.some((check) => check.name === name))
  if (unknown !== undefined)
    throw new Error(`there is no check "${unknown}"; --list --full shows them`)
  return checks.flatMap(({ name, steps }, checkIndex) => {
    const isNamed = names.includes(name)
    if (names.length > 0 && !isNamed) return []
    // A check without a short size still runs if it is named.
    const runsAll = isFull || (isNamed && !steps.some(isShort))
    return steps.flatMap((step, index) => {
      if (!runsAll && !isShort(step)) return []
      const id = idOf(step, isFull)
      const seed = seedOf(id)
      const seeded = releaseChecks(seed)[checkIndex].steps[index]
      return { ...seeded, ...commandOf(seeded, isFull), name, id, seed }
    })
  })
}

function isShort({ minutes }) {
  return minutes !== undefined
}

/** A step with only one size has one result, with or without --full. */
function idOf({ title, short, full }, isFull) {
  const id = title.toLowerCase().replaceAll("'", '').replaceAll(/\W+/g, '-')
  return isFull && short !== full ? `${id}-full` : id
}

function commandOf({ script, short = '', full = '', env = {} }, isFull) {
  const [name, ...words] = `${script} ${isFull ? full : short}`.trim().split(' ')
  const args = words.length === 0 ? ['run', name] : ['run', name, '--', ...words]
  const variables = Object.entries(env).map((entry) => entry.join('='))
  return { args, command: [...variables, 'npm', ...args].join(' ') }
}
