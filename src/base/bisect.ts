/**
 * Returns the first integer in [low, high) that passes, or `high`. All later ones must pass too.
 */
export function bisect(low: number, high: number, passes: (at: number) => boolean): number {
  let from = low
  let to = high
  while (from < to) {
    const middle = from + Math.floor((to - from) / 2)
    if (passes(middle)) to = middle
    else from = middle + 1
  }
  return from
}
