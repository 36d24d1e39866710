/** `watchConfig`: folders of keys as an object that is always current. */

import type { AnyKey } from '../cluster-address.ts'
import { entryOptions } from '../library/entry-options.ts'
import { asText } from '../library/key-text.ts'
import { refuseExtra } from '../library/option-check.ts'
import { ConfigFollower } from './config-follower.ts'
import type { ConfigOptions, WatchedConfig } from './config-types.ts'

/**
 * Resolves with the first good value: the cluster's, or else that of the cache file. It then
 * follows the folder until it is closed, through any outage. Several folders are merged at one
 * revision, and a later one overrides the earlier ones.
 */
export async function watchConfig<Value = Record<string, unknown>>(
  prefix: AnyKey | readonly AnyKey[],
  options: ConfigOptions<Value, AnyKey> = {},
): Promise<WatchedConfig<Value>> {
  refuseExtra('watchConfig', arguments[2])
  const entry = entryOptions(options, ['schema', 'cacheFile', 'optional', 'onChange'])
  const folders = foldersOf(prefix)
  if (folders.length === 0) throw new TypeError('watchConfig needs at least one folder')
  const follower = new ConfigFollower(folders, foldersOf(entry.options.optional ?? []), entry)
  const close = (): Promise<void> => follower.close()
  try {
    await follower.start()
  } catch (error) {
    await close()
    throw error
  }
  return {
    get value() {
      return follower.current?.value as Value
    },
    get revision() {
      return follower.current?.revision ?? 0
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

function foldersOf(prefixes: AnyKey | readonly AnyKey[]): string[] {
  const texts = [prefixes].flat().map((one) => asText(one, 'a folder'))
  return texts.map((one) => (one === '' || one.endsWith('/') ? one : `${one}/`))
}
