/**
 * A mark takes a service instance out of rotation. Its key is beside the instance's entry, so the
 * permissions, watches, backups and imports of the service's folder cover it:
 *
 *     /skydns/local/skydns/web/one.disabled
 *
 * A mark is the state of an instance, and not data. Its key alone identifies it, so nobody has to
 * read it to skip it. Files, reverts, schemas, quotas and DNS answers all leave it out.
 */

const SUFFIX = '.disabled'
const SERVICES = '/skydns/'
/** Matches this data center's services, those of a namespace, and the copies from elsewhere. */
const SERVICE_KEY = /^\/skydns\/|\/\/skydns\/|^quorate\/services\//

export function isMarkKey(key: string): boolean {
  return key.endsWith(SUFFIX) && SERVICE_KEY.test(key)
}

/** Describes the keys of a folder that files and reverts leave alone. It follows "3 keys". */
export function liveStateText(folder: string): string {
  return SERVICE_KEY.test(folder) ? 'with a lease or from "service disable"' : 'with a lease'
}

/** Returns the part of a folder in which to look for marks. */
export function servicesIn<Key extends string>(folder: Key): Key | undefined {
  if (SERVICE_KEY.test(folder)) return folder
  return SERVICES.startsWith(folder) ? (SERVICES as Key) : undefined
}

export function markKeyOf<Key extends string>(instanceKey: Key): Key {
  return (instanceKey + SUFFIX) as Key
}

/** The inverse of `markKeyOf`. */
export function markedKey<Key extends string>(markKey: Key): Key {
  return markKey.slice(0, -SUFFIX.length) as Key
}
