/**
 * Saves the data of a member whose files were deleted, while the process still has it.
 *
 *   find the loss ─► hand over ─► halt ─► save a snapshot ─► stop the jobs ─► fail
 *                                           ▲       │ no room
 *                                           └───────┘
 *
 * Invariant: a member applies a write before it acknowledges it, and nothing after the halt. So the
 * snapshot has every write that this member has acknowledged. To the others, the member is down.
 */

import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { setTimeout as elapse } from 'node:timers/promises'
import type { Logger } from '../base/ports.ts'
import { reasonOf } from '../base/reason.ts'
import { SharedRun } from '../base/shared-run.ts'
import type { EtcdSnapshot } from '../server/etcd-files/etcd-snapshot.ts'
import type { MemberServer } from '../server/server.ts'
import { LostFiles } from '../storage/lost-files.ts'
import type { RaftLogStore } from '../storage/ports.ts'
import { removeRescues, rescueAdvice, saveRescue } from '../storage/rescue-files.ts'
import type { StorePaths } from '../storage/stores.ts'
import { stopJobs } from './open-parts.ts'

const RETRY_MS = 5000
const LOST_FILE =
  'a file of the data directory was deleted; this member accepts no more writes, and exits once ' +
  'it has saved its data'
const RETRYING = 'cannot save a rescue snapshot; retrying, so do not stop this member'
const UNSAVED = 'files were deleted from the data directory, and no rescue snapshot could be saved'

export class Rescue {
  readonly #server: MemberServer
  readonly #folder: string
  readonly #search: SharedRun<string[]>
  readonly #logger: Logger
  readonly #onFatal: (error: Error) => void
  readonly #stopping = new AbortController()
  #lost: readonly string[] = []
  #running: Promise<void> | undefined
  #isLastCheck = false

  constructor(
    server: MemberServer,
    paths: StorePaths,
    log: RaftLogStore,
    logger: Logger,
    onFatal: (error: Error) => void,
  ) {
    this.#server = server
    this.#folder = dirname(paths.state)
    const files = new LostFiles(paths, log)
    // Two searches that are seconds apart keep a passing state from stopping a healthy member.
    this.#search = new SharedRun(() => (this.#isLastCheck ? files.confirm() : files.search()))
    this.#logger = logger
    this.#onFatal = onFatal
  }

  get hasBegun(): boolean {
    return this.#running !== undefined
  }

  /** A member that has started has all its data, so an earlier rescue was not needed. */
  async onStarted(): Promise<void> {
    await removeRescues(this.#folder, this.#server.view.applier.appliedIndex).catch((error) =>
      this.#logger.warn('cannot remove an old rescue snapshot', { error: reasonOf(error) }),
    )
  }

  /** Returns the deleted files, and begins the rescue if there are any. */
  async check(): Promise<readonly string[]> {
    // A search that fails, as for lack of file descriptors, proves nothing.
    const lost = this.#isSettled ? await this.#search.run().catch(() => []) : []
    const [file] = lost
    if (file !== undefined && this.#isSettled) {
      this.#logger.error(LOST_FILE, { file, count: lost.length })
      this.#lost = lost
      this.#running = this.#run()
    }
    return this.#lost
  }

  /** Call this after the last client was answered. A rescue gets one more attempt. */
  async finish(): Promise<void> {
    this.#isLastCheck = true
    await this.check()
    this.#stopping.abort()
    await this.#running
  }

  /** A starting member has not applied its log yet, and an installation renames the state. */
  get #isSettled(): boolean {
    const { view } = this.#server
    if (this.hasBegun || this.#stopping.signal.aborted) return false
    return view.hasStarted() && !view.raftNode.isInstalling
  }

  async #run(): Promise<void> {
    await this.#server.handOver()
    await this.#server.halt()
    const message = await this.#saveWithRetries()
    await stopJobs(this.#server)
    this.#onFatal(new Error(message))
  }

  /** Resolves with the member's last message. */
  async #saveWithRetries(): Promise<string> {
    const { signal } = this.#stopping
    for (;;) {
      const isLast = signal.aborted
      try {
        return rescueAdvice(await this.#save())
      } catch (error) {
        if (isLast) return `${UNSAVED}: ${reasonOf(error)}`
        this.#logger.error(RETRYING, { error: reasonOf(error) })
        await elapse(RETRY_MS, undefined, { signal, ref: false }).catch(() => undefined)
      }
    }
  }

  async #save(): Promise<string> {
    const snapshot = await this.#server.rescueSnapshot()
    const { checkpoint, totalBytes: bytes } = snapshot
    const data = { index: checkpoint.appliedIndex, bytes, content: withHash(snapshot) }
    return saveRescue(this.#folder, data).finally(() => snapshot.close())
  }
}

/** A snapshot file ends with the SHA-256 of its database. */
async function* withHash(snapshot: EtcdSnapshot): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for await (const chunks of snapshot.chunks()) {
    for (const chunk of chunks) hash.update(chunk)
    yield* chunks
  }
  yield hash.digest()
}
