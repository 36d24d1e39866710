/**
 * The thread in which a leader keeps its backup. Here, checksums, encoding and S3 never delay a
 * request, and a bug ends only the thread.
 */

import { MessageChannel, parentPort, workerData, type MessagePort } from 'node:worker_threads'
import { EtcdClient } from '../client/etcd-client.ts'
import { localClientOptions } from '../client/local-client.ts'
import type { BackupSettings } from '../config/backup-settings.ts'
import { schemeOf } from './backup-store.ts'
import { ContinuousBackup } from './continuous/continuous-backup.ts'
import { FolderStore } from './folder-store.ts'
import type { MemberPolls } from './member-polls.ts'
import { ownFeed } from './own-feed.ts'
import { callsOver } from './port-calls.ts'
import type { BackupSource, BackupStatus, Report } from './ports.ts'
import { remoteSource } from './remote-source.ts'
import { openBackupStore } from './store-opening.ts'
import { SYSTEM_CLOCK as clock } from './system-clock.ts'

/** The only message in the other direction is a revision, after which the backup stops. */
export type WorkerMessage =
  | { readonly type: 'connection' | 'tail' | 'polls'; readonly port: MessagePort }
  | { readonly type: 'report'; readonly text: string; readonly isFailure: boolean }
  | { readonly type: 'status'; readonly status: BackupStatus }

const STATUS_MS = 500
/** A stop waits this long for the member's last revisions. */
const CATCH_UP_MS = 3000

function post(message: WorkerMessage): void {
  parentPort?.postMessage(message, 'port' in message ? [message.port] : [])
}

async function keepBackup(settings: BackupSettings): Promise<void> {
  const { location } = settings
  const isFolder = schemeOf(location) === undefined
  const store = isFolder ? new QueuedFolder(location) : await openBackupStore(location, settings)
  const client = new EtcdClient(localClientOptions((port) => post({ type: 'connection', port })))
  const remote = remoteSource(client)
  const feed = ownFeed(remote.follow.bind(remote), (port) => post({ type: 'tail', port }))
  let received = 0
  async function* follow(...args: Parameters<typeof feed>) {
    for await (const batch of feed(...args)) {
      yield batch
      received = batch.revision
    }
  }
  const { port1, port2 } = new MessageChannel()
  post({ type: 'polls', port: port2 })
  const poll = callsOver<MemberPolls>(port1)
  const source: BackupSource = {
    ...remote,
    follow,
    leaseIds: () => poll('leaseIds'),
    grantedTtls: (ids) => poll('grantedTtls', [...ids]),
    usersVersion: () => poll('usersVersion'),
  }
  const report: Report = (text, level) =>
    post({ type: 'report', text, isFailure: level === 'warning' })
  const backup: ContinuousBackup = new ContinuousBackup({
    ...settings,
    source,
    store,
    clock,
    report,
  })
  const stop = new AbortController()
  const catchUpAndStop = async (revision: number): Promise<void> => {
    const endMs = clock.nowMs() + CATCH_UP_MS
    const isBehind = (): boolean => received < revision && clock.nowMs() < endMs
    while (isBehind()) await clock.sleep(10)
    await Promise.race([backup.finish(), clock.sleep(Math.max(0, endMs - clock.nowMs()))])
    stop.abort()
    // This ends a snapshot in progress.
    await client.close()
  }
  parentPort?.once('message', (revision: number) => void catchUpAndStop(revision))
  setInterval(() => post({ type: 'status', status: backup.status }), STATUS_MS)
  await backup.run(stop.signal)
  const { unsaved } = backup.status.log ?? {}
  if (unsaved !== undefined) post({ type: 'report', text: unsaved, isFailure: true })
  // This ends only the thread.
  process.exit()
}

/** A folder on a dead NFS server must not block all of libuv's threads, which the Raft log needs. */
class QueuedFolder extends FolderStore {
  #last: Promise<unknown> = Promise.resolve()
  override list = (prefix?: string) => this.#queue(() => super.list(prefix))
  override read = (name: string) => this.#queue(() => super.read(name))
  override write = (name: string, bytes: Uint8Array) => this.#queue(() => super.write(name, bytes))
  override remove = (name: string) => this.#queue(() => super.remove(name))

  #queue<Result>(call: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(call)
    this.#last = result.catch(() => undefined)
    return result
  }
}

// A rejection becomes the thread's error event.
void keepBackup(workerData as BackupSettings)
