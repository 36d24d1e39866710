/**
 * Runs inside each member, and provides the two things that the suite expects of etcd: failpoints,
 * set through gofail's HTTP API, and a record of every Raft entry that reached the disk.
 */

import { appendFileSync, writeSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Message } from '../../../../src/raft/types.ts'
import type { StoredBlock } from '../../../../src/storage/log/log-block.ts'

type Method = (this: unknown, ...args: unknown[]) => unknown
type Prototype = Record<string, Method | undefined>

interface Place {
  readonly owner: string
  readonly method: string
  /** etcd's names for the moments before the call, and after it has completed. */
  readonly before?: string
  readonly after?: string
  /** Only a member that receives a snapshot gets here. */
  readonly needsSnapshot?: boolean
}

// prettier-ignore
const PLACES: readonly Place[] = [
  { owner: 'LevelRaftLogStore', method: 'append', before: 'raftBeforeSave', after: 'raftAfterSave' },
  { owner: 'RawNode', method: 'ready', after: 'raftBeforeLeaderSend' },
  { owner: 'Peers', method: 'send', before: 'raftBeforeFollowerSend' },
  { owner: 'Applier', method: 'applyNormal', before: 'beforeWritebackBuf', after: 'afterWritebackBuf' },
  { owner: 'ReusedBatch', method: 'write', before: 'beforeCommit', after: 'afterCommit' },
  { owner: 'StateDatabase', method: 'writeCopy', before: 'commitBeforePreCommitHook', after: 'commitAfterPreCommitHook' },
  { owner: 'StateDatabase', method: 'rewriteRecords', before: 'defragBeforeCopy' },
  { owner: 'LevelStagedState', method: 'finish', before: 'raftBeforeSaveSnap', after: 'raftAfterSaveSnap', needsSnapshot: true },
  { owner: 'SnapshotReceiver', method: 'install', before: 'raftBeforeApplySnap', after: 'raftAfterApplySnap', needsSnapshot: true },
  { owner: 'StateDirectory', method: 'switch', after: 'applyBeforeOpenSnapshot', needsSnapshot: true },
  { owner: 'LevelRaftLogStore', method: 'reset', after: 'raftAfterWALRelease', needsSnapshot: true },
  { owner: 'WatchCall', method: 'flush', before: 'beforeSendWatchResponse' },
]
const FAILPOINTS = PLACES.flatMap(({ before, after }) => [before ?? [], after ?? []].flat())
/** Its `add` sees each block once the write is synced, and again when a start recovers it. */
const LOG_CLASS = 'LogReplay'
const LAG_CLASS = 'FollowerLags'
const RAFT_CLASS = 'RawNode'
/** Well below the minute that the suite allows for a fault. */
const RECEIVER_PATIENCE_MS = 10_000

export const HOOKS_FILE = fileURLToPath(import.meta.url)
export const HOOKED_CLASSES = new Set([LOG_CLASS, LAG_CLASS, ...PLACES.map(({ owner }) => owner)])

/** The failpoints that are set: to crash, or to sleep for some milliseconds. */
const actions = new Map<string | undefined, 'panic' | number>()

function wrap(prototype: Prototype, name: string, wrapper: (method: Method) => Method): void {
  const method = prototype[name]
  if (method === undefined) throw new Error(`the build has no method ${name}`)
  prototype[name] = wrapper(method)
}

/** Calls `next` at once, after a sleep, or never. */
function pass(failpoint: string | undefined, next: () => unknown): unknown {
  const action = actions.get(failpoint)
  if (action === undefined) return next()
  writeSync(process.stdout.fd, `reached failpoint ${failpoint}\n`)
  return action === 'panic' ? process.kill(process.pid, 'SIGKILL') : sleep(action).then(next)
}

function withFailpoints(method: Method, { before, after }: Place): Method {
  const leave = (result: unknown): unknown => pass(after, () => result)
  return function (...args) {
    return pass(before, () => {
      const result = method.apply(this, args)
      if (!actions.has(after)) return result
      return result instanceof Promise ? result.then(leave) : leave(result)
    })
  }
}

/**
 * The server compacts its log, but the validators need every entry. report/journal.go reads this.
 */
function withJournal(add: Method): Method {
  const flag = '--data-dir='
  const dataDir = process.argv.find((word) => word.startsWith(flag))?.slice(flag.length) ?? ''
  return function (block, ...rest) {
    const { hardState, entries } = block as StoredBlock
    const line = JSON.stringify({
      commit: hardState.commit,
      entries: entries.map((entry) => ({
        ...entry,
        data: Buffer.from(entry.data).toString('base64'),
      })),
    })
    // The newline comes first, to end a line that a crash cut short.
    appendFileSync(join(dataDir, 'journal.jsonl'), `\n${line}`)
    return add.call(this, block, ...rest)
  }
}

/**
 * The suite cuts a member off for a few seconds to force a snapshot. A leader would hold its log
 * for that member, unless it counts as stalled. A snapshot's receiver keeps its hold while it
 * advances, or it would need one after another.
 */
function stallUntilSnapshot(prototype: Prototype): void {
  const receivers = new Set<unknown>()
  wrap(prototype, 'stalledMs', (stalledMs) => {
    return function (id) {
      return receivers.has(id) && Number(stalledMs.call(this, id)) < RECEIVER_PATIENCE_MS
        ? 0
        : Infinity
    }
  })
  wrap(prototype, 'onSnapshot', (onSnapshot) => {
    return function (id) {
      receivers.add(id)
      return onSnapshot.call(this, id)
    }
  })
}

/**
 * The suite heals its partition after a fixed number of entries, but a leader trims its log in the
 * background, maybe later. So a member drops appends while a failpoint waits for a snapshot.
 */
function withoutCatchUp(step: Method): Method {
  const places = PLACES.filter(({ needsSnapshot }) => needsSnapshot)
  return function (message) {
    const isWaiting = places.some(({ before, after }) => actions.has(before) || actions.has(after))
    if (!isWaiting || (message as Message).type !== 'MsgApp') step.call(this, message)
  }
}

export function hookClass(name: string, prototype: Prototype): void {
  if (name === LOG_CLASS) wrap(prototype, 'add', withJournal)
  if (name === LAG_CLASS) stallUntilSnapshot(prototype)
  if (name === RAFT_CLASS) wrap(prototype, 'step', withoutCatchUp)
  for (const place of PLACES) {
    if (place.owner === name) wrap(prototype, place.method, (one) => withFailpoints(one, place))
  }
}

async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const name = request.url?.slice(1)
  const action = await text(request)
  const seconds = /^sleep\("(\d+)s"\)$/.exec(action)?.[1]
  if (request.method === 'GET') return void response.end(FAILPOINTS.join('=\n') + '=\n')
  if (request.method === 'DELETE') actions.delete(name)
  else if (action === 'panic') actions.set(name, action)
  else if (seconds !== undefined) actions.set(name, Number(seconds) * 1000)
  else return void response.writeHead(400).end(`unknown action: ${action}`)
  response.writeHead(204).end()
}

export function serveFailpoints(): void {
  const [host, port] = process.env['GOFAIL_HTTP']?.split(':') ?? []
  if (port === undefined) return
  const server = createServer((request, response) => void respond(request, response))
  server.listen(Number(port), host).unref()
}
