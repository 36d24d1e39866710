/** The contract between the follower and whatever makes its settings take effect. */

import type { Key } from '../../base/key.ts'
import type { ClientOptions } from '../etcd-client.ts'
import type { FolderState } from './config-layers.ts'

export interface SettingsConsumer {
  /**
   * Makes a state take effect, and throws to reject it. It may take as long as it needs, and calls
   * never overlap. Only a state that it has applied is cached, and reported as applied.
   *
   * A state may amount to the settings in effect, as after a change that a later layer overrides,
   * or the undo of a rejected change. So compare the result before you restart or reload anything.
   */
  apply(state: FolderState, context: ApplyContext): Promise<void>
  /**
   * Whether it has good settings from an earlier run, such as a file. If so, an outage or a
   * rejected state does not fail the start.
   */
  hasEarlierState?(): boolean
}

export interface ApplyContext {
  /** Before the first state has been applied, this is the state of the cache file, if any. */
  readonly lastGood: FolderState | undefined
  /**
   * Aborts when a newer state waits, or the follower closes. Throw its `reason` to give the state
   * up without rejecting it.
   */
  readonly superseded: AbortSignal
}

export interface FollowerOptions {
  readonly connection: ClientOptions
  /** Each ends in a slash. A later folder overrides the earlier ones. */
  readonly folders: readonly Key[]
  /** The folders that may be empty. A state in which any other one is empty is rejected. */
  readonly optional: readonly Key[]
  /** Tells the user how to allow an empty folder, as in "add --allow-empty". */
  readonly emptyAdvice: string
  /** Applies each revision in turn. By default, only the newest state waits for the consumer. */
  readonly appliesEachRevision?: boolean
  readonly cacheFile?: string | undefined
  /** Names the follower in its reports. Defaults to the host's name. */
  readonly name?: string | undefined
  readonly onProblem: (problem: string) => void
}
