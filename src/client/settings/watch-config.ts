/** `watchConfig`: folders of keys as an object that is always current. */

import { ConfigFollower } from './config-follower.ts'
import type { ConfigOptions, WatchedConfig } from './config-types.ts'

/**
 * Resolves with the first good value: the cluster's, or else that of the cache file. It then follows
 * the folder until it is closed, through any outage. Several folders are merged at one revision,
 * and a later one overrides the earlier ones.
 */
export async function watchConfig<Value = Record<string, unknown>>(
  prefix: string | readonly string[],
  options: ConfigOptions<Value> = {},
): Promise<WatchedConfig<Value>> {
  const prefixes = typeof prefix === 'string' ? [prefix] : prefix
  if (prefixes.length === 0) throw new TypeError('watchConfig needs at least one folder')
  const folders = prefixes.map((one) => (one === '' || one.endsWith('/') ? one : `${one}/`))
  const follower = new ConfigFollower(folders, options)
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
