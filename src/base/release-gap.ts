/** The rule for members of different releases: a rolling upgrade goes one release at a time. */

export const RELEASE_GAP_ADVICE =
  'upgrade one release at a time, or stop all members and upgrade them together'

/** Whether a release lies between the two. Patches do not count, and 1.0 follows any 0.x. */
export function isTooOld(release: string, newest: string): boolean {
  const [major = NaN, minor = NaN] = release.split('.').map(Number)
  const [newMajor = NaN, newMinor = NaN] = newest.split('.').map(Number)
  if (major === newMajor) return newMinor - minor > 1
  return newMajor - major > 1 || (newMajor > major && newMinor > 0)
}
