/** `export --watch`: keeps a file current with some folders and services. */

import { reasonOf } from '../../../base/reason.ts'
import { visible } from '../../../base/visible-text.ts'
import type { FolderState } from '../../../client/settings/config-layers.ts'
import type { ApplyContext, SettingsConsumer } from '../../../client/settings/follower-types.ts'
import { sleep, unlessAborted } from '../../../client/time/signals.ts'
import { withInterruption } from '../../process/interruption.ts'
import { warn } from '../../process/output.ts'
import { followerOf } from '../../connection/settings-follower.ts'
import type { ExportInvocation, Layers, Renderer } from './export-types.ts'
import { FollowedInstances } from './instances.ts'
import { ReloadError, type OutputFile } from './output-file.ts'

/** A program may read its file just after the reload command has ended, as nginx does. */
const RELOAD_GAP_MS = 250
const FIRST_RETRY_MS = 500
const LAST_RETRY_MS = 30_000

/** Decides when the file is updated. With folders, that is the follower of their settings. */
interface Driver {
  start(): Promise<void>
  reapply(): Promise<void>
  close(): Promise<void>
}

export async function exportOnChange(
  invocation: ExportInvocation,
  render: Renderer,
  file: OutputFile,
): Promise<void> {
  const [folders] = invocation.args
  const instances = new FollowedInstances(invocation)
  const keeper = new FileKeeper(render, file, instances, () => void driver.reapply())
  const driver: Driver =
    folders.length > 0 ? followerOf(invocation, folders, keeper) : new ServiceDriver(keeper)
  const following = instances.follow({
    onChange: () => void driver.reapply(),
    onEmpty: report,
    // The follower reports an outage too, unless it is waiting for the instances.
    onOutage: (problem) => void ((folders.length === 0 || !keeper.hasRun) && report(problem)),
    mayWait: () => file.exists,
  })
  await withInterruption((interrupted) =>
    Promise.race([interrupted, following, driver.start().then(() => interrupted)]).finally(() =>
      driver.close(),
    ),
  )
}

class FileKeeper implements SettingsConsumer {
  hasRun = false
  readonly #render: Renderer
  readonly #file: OutputFile
  readonly #instances: FollowedInstances
  readonly #retry: () => void
  #timer: NodeJS.Timeout | undefined
  #retryMs = FIRST_RETRY_MS

  constructor(render: Renderer, file: OutputFile, instances: FollowedInstances, retry: () => void) {
    this.#render = render
    this.#file = file
    this.#instances = instances
    this.#retry = retry
  }

  hasEarlierState(): boolean {
    return this.#file.exists
  }

  async apply(state: FolderState, { lastGood, superseded }: ApplyContext): Promise<void> {
    await unlessAborted(this.#instances.known, superseded)
    const gapMs = this.#file.reloadedAt + RELOAD_GAP_MS - performance.now()
    if (gapMs > 0) await sleep(gapMs).then(() => superseded.throwIfAborted())
    this.hasRun = true
    clearTimeout(this.#timer)
    try {
      await this.#write(state.layers)
      this.#retryMs = FIRST_RETRY_MS
    } catch (error) {
      // Rejected settings must not keep a stopped instance in the file.
      const fallsBack = lastGood && lastGood !== state && !(error instanceof ReloadError)
      const other = fallsBack && (await this.#write(lastGood.layers).catch((one: unknown) => one))
      this.#retryAfter(other || error)
      throw error
    }
  }

  async #write(layers: Layers): Promise<void> {
    await this.#file.update(await this.#render(layers, this.#instances.current()))
  }

  /** A check may fail for a passing reason too, such as another file of the same program. */
  #retryAfter(error: unknown): void {
    this.#timer = setTimeout(
      this.#retry,
      error instanceof ReloadError ? this.#retryMs : LAST_RETRY_MS,
    )
    if (error instanceof ReloadError) this.#retryMs = Math.min(2 * this.#retryMs, LAST_RETRY_MS)
  }
}

/** Updates a file that has only services, one update at a time. */
class ServiceDriver implements Driver {
  readonly #keeper: FileKeeper
  readonly #stop = new AbortController()
  #queue = Promise.resolve()
  #isQueued = false
  /** Set while the last update has failed. */
  #failure: Error | undefined

  constructor(keeper: FileKeeper) {
    this.#keeper = keeper
  }

  async start(): Promise<void> {
    await this.reapply()
    if (this.#failure && !this.#keeper.hasEarlierState()) throw this.#failure
  }

  reapply(): Promise<void> {
    if (!this.#isQueued) this.#queue = this.#queue.then(() => this.#apply())
    this.#isQueued = true
    return this.#queue
  }

  close(): Promise<void> {
    this.#stop.abort()
    return this.#queue
  }

  async #apply(): Promise<void> {
    this.#isQueued = false
    const { signal: superseded } = this.#stop
    try {
      await this.#keeper.apply({ revision: 0, layers: [] }, { lastGood: undefined, superseded })
      this.#failure = undefined
    } catch (error) {
      if (superseded.aborted) return
      if (!this.#failure && this.#keeper.hasEarlierState()) report(reasonOf(error))
      this.#failure = error as Error
    }
  }
}

function report(problem: string): void {
  warn(`quorate: ${visible(problem)}`)
}
