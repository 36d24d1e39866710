/** Kills the command, the leader or the connection during a large `apply`, while others read. */

import { writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { watchConfig } from '../../../src/embed.ts'
import { deferred } from '../../support/deferred.ts'
import { PATIENT_TIMEOUTS } from '../../support/patience.ts'
import type { Child } from '../../support/processes/child-process.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { TcpRelay } from '../../support/processes/tcp-relay.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { untilEventually } from '../../support/until.ts'

const KEYS = 4000
const VICTIMS = ['command', 'leader', 'connection'] as const
/** At a random byte of the request, at its end, and when a follower has the change. */
const MOMENTS = ['upload', 'proposal', 'commit'] as const

/** Describes a state by its distinct values and its number of keys, as in "v1 × 4000". */
function summaryOf(values: readonly unknown[]): string {
  return `${[...new Set(values)].join()} × ${values.length}`
}

async function servedState({ clientUrl }: ClusterMember): Promise<string> {
  const response = await fetch(`${clientUrl}/kv/f/`)
  if (!response.ok) throw new Error(await response.text())
  return summaryOf(Object.values((await response.json()) as object))
}

/** Returns the folder's state at each revision that has written it. */
async function historyOf(member: ClusterMember): Promise<string[]> {
  const states: string[] = []
  const last = (await member.status()).revision
  for (let revision = 2; revision <= last; revision++) {
    const range = { key: btoa('/f/'), range_end: btoa('/f0'), revision }
    const { kvs } = await member.ok('KV.Range', range)
    states.push(summaryOf((kvs as { value: Buffer }[]).map(({ value }) => String(value))))
  }
  return states
}

test('every reader sees the old state or the new one, whatever dies', async (context) => {
  const bed = new TestBed()
  onTestFinished(() => bed.cleanUp())
  const random = new SeededRandom(TEST_SEED)
  const file = join(bed.temporaryDirectory(), 'f.env')
  const backups = join(bed.temporaryDirectory(), 'backups')
  const cluster = await bed.startCluster({ test: context, args: [`--backup-to=${backups}`] })
  const endpoints = cluster.members.map(({ clientUrl }) => clientUrl)
  const standbyArgs = [`--standby-of=${endpoints.join()}`, '--standby-allow-open']
  const standby = (await bed.startCluster({ test: context, size: 1, args: standbyArgs })).member(0)

  let entry = await cluster.leader()
  using relay = await TcpRelay.start(() =>
    Number(new URL((entry.isAwake ? entry : cluster.other()).clientUrl).port),
  )
  let upload = { bytes: 0, mark: Infinity, passed: deferred() }
  relay.server.on('connection', (socket) =>
    socket.on('data', ({ length }: Buffer) => {
      if ((upload.bytes += length) >= upload.mark) upload.passed.resolve()
    }),
  )
  const apply = (value: string, mark = Infinity): Child => {
    writeFileSync(file, Array.from({ length: KEYS }, (_, n) => `K${n}=${value}\n`).join(''))
    upload = { bytes: 0, mark, passed: deferred() }
    const words = ['apply', '/f/', file, '--yes', `--endpoints=${relay.address}`]
    return bed.spawnQuorate(words, { env: PATIENT_TIMEOUTS })
  }
  await apply('v0').waitForExit()
  /** Leaves out the few bytes of the other calls, which vary. */
  const requestBytes = upload.bytes - 2000

  await untilEventually(
    'the standby has the folder',
    async () => (await standby.status()).revision > 1,
  )
  const seen = new Set<string>()
  let changed = deferred()
  const onChange = (value: object): void => {
    seen.add(summaryOf(Object.values(value)))
    changed.resolve()
  }
  const config = await watchConfig('/f/', { endpoints, onChange, onProblem: () => undefined })
  onTestFinished(() => config.close())

  const written = [`v0 × ${KEYS}`]
  const rounds = VICTIMS.flatMap((victim) => MOMENTS.map((moment) => ({ victim, moment })))
  for (const [at, { victim, moment }] of rounds.entries()) {
    const leader = await cluster.leader()
    const state = `v${at + 1} × ${KEYS}`
    entry = random.pick(cluster.members)
    changed = deferred()
    const mark = requestBytes * (moment === 'upload' ? random.fraction() : 1)
    const command = apply(`v${at + 1}`, mark)
    await Promise.race([
      (moment === 'commit' ? changed : upload.passed).promise,
      command.waitForExit(),
    ])
    if (victim === 'command') command.signal('SIGKILL')
    else if (victim === 'leader') await leader.kill9()
    else relay.hangUp()
    seen.add(await servedState(standby))
    await command.waitForExit()
    if (victim !== 'command') expect(command.exit, command.output).toBe(0)
    if (victim === 'leader') leader.relaunch()
    await cluster.ready()
    const served = await servedState(cluster.other())
    expect(victim === 'command' ? [...written, state] : [state]).toContain(served)
    written.push(state)
    const hasIt = () => [served, state].includes(summaryOf(Object.values(config.value)))
    await untilEventually('the follower has the state', hasIt)
  }
  expect(written).toEqual(expect.arrayContaining([...seen]))

  // A killed command may have written nothing. Any other has made exactly one revision.
  const history = await historyOf(await cluster.leader())
  expect(history).toEqual(written.filter((state) => history.includes(state)))
  const last = history.length + 1
  const hasLast = async () => (await standby.status()).revision === last
  await untilEventually('the standby has the last revision', hasLast)
  expect(await historyOf(standby)).toEqual(history)

  const lastFile = new RegExp(`-r${last}(-[0-9a-f]{8}\\.revisions|\\.db)`)
  const isSaved = async () => lastFile.test((await readdir(backups)).join())
  await untilEventually('the backup has the last revision', isSaved)
  const data = join(bed.temporaryDirectory(), 'data')
  const restore = bed.spawnQuorate(
    ['restore', backups, '--copy', '--bump-revision=0', `--data-dir=${data}`],
    { env: PATIENT_TIMEOUTS },
  )
  await restore.waitForExit()
  expect(restore.exit, restore.output).toBe(0)
  const restored = await bed.startCluster({ test: context, size: 1, dataDirectoryOf: () => data })
  expect(await historyOf(restored.member(0))).toEqual(history)
})
