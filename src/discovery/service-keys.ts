/**
 * The keys of a service instance:
 *
 *     /skydns/local/skydns/web/one                       the entry that DNS and others read
 *     /skydns/local/skydns/web/one.disabled              its mark, while it is out of rotation
 *     quorate/checks/local/skydns/web/one                its check result, kept while unlisted
 *     quorate/services/dc2/local/skydns/web/one          copies of these keys, for an instance in
 *     quorate/service-checks/dc2/local/skydns/web/one    data center dc2
 */

const HOME = '/skydns'
export const CHECKS = 'quorate/checks/'
export const COPIES = 'quorate/services/'
export const COPIED_CHECKS = 'quorate/service-checks/'

/** Maps an instance's key, local or copied, to the key of its check result. */
export function checkKeyOf(key: string): string {
  const datacenter = datacenterOfKey(key)
  const path = homeKey(key).slice(HOME.length)
  return datacenter === undefined ? CHECKS + path.slice(1) : COPIED_CHECKS + datacenter + path
}

/** The inverse of `checkKeyOf`. */
export function checkedKey(checkKey: string): string {
  return keyIn(datacenterOfKey(checkKey), homeKey(checkKey))
}

/** Maps a key below /skydns to the local key of its copy. Undefined means this data center. */
export function keyIn(datacenter: string | undefined, key: string): string {
  return datacenter === undefined ? key : COPIES + datacenter + key.slice(HOME.length)
}

export function datacenterOfKey(key: string): string | undefined {
  const start = [COPIES, COPIED_CHECKS].find((prefix) => key.startsWith(prefix))
  return start && key.slice(start.length, key.indexOf('/', start.length))
}

/** Maps any of the keys above to the corresponding key below /skydns. */
export function homeKey(key: string): string {
  if (key.startsWith(CHECKS)) return `${HOME}/${key.slice(CHECKS.length)}`
  const datacenter = datacenterOfKey(key)
  if (datacenter === undefined) return key
  const start = key.startsWith(COPIES) ? COPIES : COPIED_CHECKS
  return HOME + key.slice(start.length + datacenter.length)
}
