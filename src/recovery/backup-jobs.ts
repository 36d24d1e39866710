/** --backup-to: the leader's backup, which runs in a thread, and every member's note in its place. */

import { once } from 'node:events'
import { Worker, type MessagePort } from 'node:worker_threads'
import { backupMetrics } from '../backup/backup-metrics.ts'
import type { BackupStore } from '../backup/backup-store.ts'
import type { WorkerMessage } from '../backup/backup-worker.ts'
import { writeNote } from '../backup/member-notes.ts'
import { memberPolls } from '../backup/member-polls.ts'
import { answerCalls } from '../backup/port-calls.ts'
import type { BackupStatus } from '../backup/ports.ts'
import { RevisionTail } from '../backup/revision-tail.ts'
import { openBackupStore } from '../backup/store-opening.ts'
import type { Logger } from '../base/ports.ts'
import type { BackupSettings } from '../config/backup-settings.ts'
import type { MemberServer } from '../server/server.ts'
import { JOB_STOP_MS, type SetProblem, type SupervisedJob } from '../server/supervisor.ts'
import { localPort } from './local-port.ts'

/** A backup that is this far behind is failing, even without an error: a write may hang. */
const LONGEST_LAG_MS = 60_000
/** Writing the note again shows a follower's expired credentials before it leads. */
const NOTE_MS = 3_600_000

export function backupJobs(
  server: MemberServer,
  settings: BackupSettings,
  logger: Logger,
): SupervisedJob[] {
  return [new LeaderBackup(server, settings, logger), noteJob(server, settings)]
}

class LeaderBackup implements SupervisedJob {
  readonly name = 'backup'
  readonly #server: MemberServer
  readonly #settings: BackupSettings
  readonly #logger: Logger
  readonly #accept: (port: MessagePort) => void
  #tails: readonly RevisionTail[] = []
  #status: BackupStatus
  #hasCrashed = false

  constructor(server: MemberServer, settings: BackupSettings, logger: Logger) {
    this.#server = server
    this.#settings = settings
    this.#logger = logger
    this.#accept = localPort(server, logger)
    server.view.onCommit((commit) => {
      for (const tail of this.#tails) tail.onCommit(commit)
    })
    this.#status = this.#firstStatus()
    // Followers have no values, which alerts would take for a backup that has stopped.
    for (const metric of backupMetrics(() => this.#status, server.view).getMetricsAsArray()) {
      const own = metric as unknown as { get(): Promise<object> }
      const get = own.get.bind(own)
      own.get = async () => ({ ...(await get()), ...(!this.isDue() && { values: [] }) })
      server.metrics.registry.registerMetric(own as never)
    }
  }

  readonly isDue = (): boolean => this.#server.isLeading

  readonly run = async (signal: AbortSignal, setProblem: SetProblem): Promise<void> => {
    const { applier, clock } = this.#server.view
    // This is the file's name after the build.
    const url = new URL('./backup-worker.js', import.meta.url)
    const worker = new Worker(url, { workerData: this.#settings, execArgv: [] })
    this.#status = this.#firstStatus()
    worker.on('message', (message: WorkerMessage) => this.#onMessage(message))
    // A thread that crashes again and again must not look healthy in between.
    const healthyFromMs = clock.nowMs() + (this.#hasCrashed ? LONGEST_LAG_MS : 0)
    const check = (): void => {
      if (clock.nowMs() >= healthyFromMs) setProblem(this.#problem())
    }
    const timers = [setInterval(check, 1000)]
    signal.addEventListener('abort', () => {
      worker.postMessage(applier.store.currentRevision, [])
      timers.push(setTimeout(() => void worker.terminate(), JOB_STOP_MS).unref())
    })
    await once(worker, 'exit').finally(() => {
      for (const timer of timers) clearTimeout(timer)
      this.#hasCrashed = !signal.aborted
    })
    if (!signal.aborted) throw new Error("the backup's thread has ended")
  }

  #firstStatus(): BackupStatus {
    const safeUntilMs = this.#server.view.wallMs()
    const log = { safeUntilMs, revision: 0, holes: 0, problems: [], unsaved: undefined }
    return { everyMs: this.#settings.everyMs, snapshot: undefined, failures: 0, log }
  }

  #onMessage(message: WorkerMessage): void {
    if (message.type === 'connection') this.#accept(message.port)
    else if (message.type === 'status') this.#status = message.status
    else if (message.type === 'report')
      this.#logger[message.isFailure ? 'warn' : 'info'](message.text)
    else if (message.type === 'polls')
      answerCalls(message.port, memberPolls(this.#server.view.applier))
    else this.#addTail(message.port)
  }

  #addTail(port: MessagePort): void {
    const tail = new RevisionTail(this.#server.view.applier)
    answerCalls(port, tail)
    this.#tails = [...this.#tails, tail]
    port.on('close', () => (this.#tails = this.#tails.filter((other) => other !== tail)))
  }

  #problem(): string | undefined {
    const { problems = [], safeUntilMs = 0 } = this.#status.log ?? {}
    const isLate = this.#server.view.wallMs() - safeUntilMs > LONGEST_LAG_MS
    return problems[0] ?? (isLate ? 'it is more than a minute behind' : undefined)
  }
}

/** Writes the note at the start, whenever the members change, and once an hour. */
function noteJob({ view, identity }: MemberServer, settings: BackupSettings): SupervisedJob {
  const { applier, clock } = view
  const { clusterId, memberId } = identity
  const started = () => applier.membership.members.filter(({ clientUrls }) => clientUrls.length > 0)
  const version = (): string =>
    [Math.floor(clock.nowMs() / NOTE_MS), ...started().map(({ id }) => id)].join()
  let written = ''
  let store: BackupStore | undefined
  const run = async (): Promise<void> => {
    const [writing, { appliedIndex }] = [version(), applier]
    const members = started()
      .map((member) => member.name)
      .sort()
    const name = applier.membership.get(memberId)?.name ?? ''
    store ??= await openBackupStore(settings.location, settings)
    await writeNote(store, { clusterId, memberId, name, members, appliedIndex })
    written = writing
  }
  return { name: 'backup-check', isDue: () => written !== version(), run }
}
