/**
 * Where an instance has its keys:
 *
 *     /skydns/local/skydns/web/one                       what DNS answers from; other programs read it too
 *     quorate/checks/local/skydns/web/one                what its check has said, also while the first is gone
 *     quorate/services/dc2/local/skydns/web/one          the copies of both, of one that is in the data
 *     quorate/service-checks/dc2/local/skydns/web/one    centre dc2
 */

const HOME = '/skydns'
export const CHECKS = 'quorate/checks/'
export const COPIES = 'quorate/services/'
export const COPIED_CHECKS = 'quorate/service-checks/'

/** For the key of a service, in this data centre or in the copy of another one. */
export function checkKeyOf(key: string): string {
  const datacenter = datacenterOfKey(key)
  const path = homeKey(key).slice(HOME.length)
  return datacenter === undefined ? CHECKS + path.slice(1) : COPIED_CHECKS + datacenter + path
}

/** For a key below /skydns, the one that it has here. Undefined is this data centre. */
export function keyIn(datacenter: string | undefined, key: string): string {
  return datacenter === undefined ? key : COPIES + datacenter + key.slice(HOME.length)
}

export function datacenterOfKey(key: string): string | undefined {
  const start = [COPIES, COPIED_CHECKS].find((prefix) => key.startsWith(prefix))
  return start && key.slice(start.length, key.indexOf('/', start.length))
}

/** The key below /skydns that belongs to any of these. */
export function homeKey(key: string): string {
  if (key.startsWith(CHECKS)) return `${HOME}/${key.slice(CHECKS.length)}`
  const datacenter = datacenterOfKey(key)
  if (datacenter === undefined) return key
  const start = key.startsWith(COPIES) ? COPIES : COPIED_CHECKS
  return HOME + key.slice(start.length + datacenter.length)
}
