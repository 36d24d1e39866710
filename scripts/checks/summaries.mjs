/**
 * Each function reads one tool's figures from its output. It returns undefined if they are missing,
 * or if the tool skipped work that the machine cannot do. Some tools exit with 0 in that case.
 */

export const tests = (output) => /^ +Tests +(.+) \(\d+\)$/m.exec(output)?.[1].replaceAll(' |', ',')
export const proof = (output) => /: (?:ok|FAILED): (.+) \(logs in /.exec(output)?.[1]
export const mutants = (output) => /^\d+ of \d+ caught/m.exec(output)?.[0]
export const features = (output) => /^\d+ of \d+ rows passed$/m.exec(output)?.[0]
export const schedules = (output) => /^\d+ schedules, \d+ failed(?=,)/m.exec(output)?.[0]

export function drills(output) {
  const [, count, failed] = /^drills (\d+), failed (\d+)/m.exec(output) ?? []
  return count && `${count} drills, ${failed} failed`
}

export function fuzz(output) {
  return totals(output, {
    inputs: /^\d+ decoders, (\d+) inputs/gm,
    requests: /^requests: (\d+) calls/gm,
  })
}

export function chaos(output) {
  return /^SKIPPED /m.test(output) ? undefined : /^\d+ of \d+ scenarios passed/m.exec(output)?.[0]
}

export function powerCuts(output) {
  return totals(output, {
    cuts: /^\d+ nodes: (\d+) cuts/gm,
    failed: /(\d+) chains failed/g,
    'controls caught': /(\d+) of \d+ controls/g,
  })
}

export function damagedStores(output) {
  return totals(output, { files: /: (\d+) places/g, wrong: /"wrong":(\d+)/g })
}

export function damagedServers(output) {
  return totals(output, { starts: /^(\d+) servers on a damaged/gm, wrong: /refused, (\d+) wrong/g })
}

export function storms(output) {
  const hasLimits = output.includes('Each member has a cgroup')
  if (!hasLimits || /, quorate: (skipped|ran without)/.test(output)) return undefined
  // Each row appears twice: as progress, and in the final table.
  const { size } = new Set(output.match(/(?<=^\| )[\w-]+(?= +\| quorate )/gm))
  return size === 0 ? undefined : `${size} storms`
}

export function growth(output) {
  const verdicts = output.match(/(?<= )(yes|NO)(?= \|$)/gm)
  if (verdicts === null) return undefined
  return `${verdicts.filter((one) => one === 'yes').length} of ${verdicts.length} resources level off`
}

/** Adds up the numbers that each pattern captures: "40 cuts, 0 failed". */
function totals(output, patterns) {
  const parts = []
  for (const [unit, pattern] of Object.entries(patterns)) {
    const matches = [...output.matchAll(pattern)]
    if (matches.length === 0) return undefined
    const sum = matches.reduce((total, [, number]) => total + Number(number), 0)
    parts.push(`${sum.toLocaleString('en-US')} ${unit}`)
  }
  return parts.join(', ')
}
