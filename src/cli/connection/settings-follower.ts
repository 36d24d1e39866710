/** Builds the follower of `run`, `service run --env` and `export --watch` from their flags. */

import type { Key } from '../../base/key.ts'
import { UsageError } from '../../base/usage-error.ts'
import { visible } from '../../base/visible-text.ts'
import { ConfigFollower } from '../../client/settings/config-follower.ts'
import type { SettingsConsumer } from '../../client/settings/follower-types.ts'
import type { Invocation } from '../syntax/command-spec.ts'
import { warn } from '../process/output.ts'
import { keyOfText } from '../process/raw-text.ts'

/** The values of `FOLLOWER_FLAGS`. */
export interface FollowerFlags {
  readonly optional?: readonly string[]
  readonly allowEmpty?: boolean
  readonly cacheFile?: string
  readonly reportAs?: string
}

/** The follower has its own connection, so close it. `name` is the default of --report-as. */
export function followerOf(
  { flags, options }: Pick<Invocation<unknown, FollowerFlags>, 'flags' | 'options'>,
  prefixes: readonly string[],
  consumer: SettingsConsumer,
  name?: string,
): ConfigFollower {
  const folders = prefixes.map(folderKey)
  const stray = flags.optional?.find((prefix) => !folders.includes(folderKey(prefix)))
  if (stray !== undefined) throw new UsageError(`--optional ${stray} is not one of the folders`)
  return new ConfigFollower(
    {
      connection: options,
      folders,
      optional: flags.allowEmpty ? folders : (flags.optional ?? []).map(folderKey),
      emptyAdvice: folders.length > 1 ? 'name it with --optional' : 'add --allow-empty',
      cacheFile: flags.cacheFile,
      name: flags.reportAs ?? name,
      onProblem: (problem) => warn(`quorate: ${visible(problem)}`),
    },
    consumer,
  )
}

function folderKey(prefix: string): Key {
  return keyOfText(prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`)
}
