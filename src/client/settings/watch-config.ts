/** `watchConfig`: folders of keys as an object that is always current. */

import type { AnyKey } from '../transport/cluster-address.ts'
import { entryOptions, type EntryOptions } from '../library/entry-options.ts'
import { asText } from '../library/key-text.ts'
import { refuseExtra } from '../library/option-check.ts'
import { ConfigFollower } from './config-follower.ts'
import { ConfigHolder } from './config-holder.ts'
import type { ConfigOptions, WatchedConfig } from './config-types.ts'
import type { FollowerOptions } from './follower-types.ts'

const OWN_OPTIONS = ['schema', 'cacheFile', 'optional', 'allowEmpty', 'name', 'onChange']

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
  const entry = entryOptions(options, OWN_OPTIONS)
  const following = followerOptions(foldersOf(prefix), entry)
  const holder = new ConfigHolder(entry.options, (problem) => follower.warn(problem))
  const follower: ConfigFollower = new ConfigFollower(following, holder)
  const close = (): Promise<void> => follower.close()
  await follower.start()
  return {
    get value() {
      return holder.current?.value as Value
    },
    get revision() {
      return holder.current?.state.revision ?? 0
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

function followerOptions<Value>(
  prefixes: readonly string[],
  { options, connection, names }: EntryOptions<ConfigOptions<Value, AnyKey>>,
): FollowerOptions {
  if (prefixes.length === 0) throw new TypeError('watchConfig needs at least one folder')
  const { cacheFile, name, onProblem = (problem) => process.emitWarning(problem) } = options
  const optional = options.allowEmpty === true ? prefixes : foldersOf(options.optional ?? [])
  return {
    connection,
    folders: prefixes.map((folder) => names.key(folder)),
    optional: optional.map((folder) => names.key(folder)),
    emptyAdvice: prefixes.length > 1 ? 'list it in the option "optional"' : 'set "allowEmpty"',
    appliesEachRevision: true,
    cacheFile,
    name: name === undefined ? name : asText(name, 'the option "name"'),
    onProblem,
  }
}

function foldersOf(prefixes: AnyKey | readonly AnyKey[]): string[] {
  const texts = [prefixes].flat().map((one) => asText(one, 'a folder'))
  return texts.map((one) => (one === '' || one.endsWith('/') ? one : `${one}/`))
}
