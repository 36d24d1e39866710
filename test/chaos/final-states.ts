/**
 * Finishes a run: removes everything that time could still change, then reads each member's state.
 */

import type { FinalState, History, Request, Result } from '../sim/check/history.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import type { Message } from '../support/clients/grpc-client.ts'
import { until } from '../support/until.ts'
import { ChaosClient } from './client.ts'
import type { Recorder } from './recorder.ts'
import type { WatchRecorder } from './watch-recorder.ts'

const WHO = 'end'
const CALL_TIMEOUT_MS = 10_000
const TOMBSTONE = 'tombstone'
const NO_LEADER = 'etcdserver: no leader'

/** Returns the whole history, once every member and watch has caught up. Throws on failure. */
export async function finalHistory(
  cluster: ProcessCluster,
  recorder: Recorder,
  watches: WatchRecorder,
): Promise<History> {
  await finishWrites(cluster, recorder)
  const finals = await finalStates(cluster, recorder)
  await watches.reach(cluster.members, Math.max(...finals.map(({ revision }) => revision)))
  return { ...historySoFar(recorder, watches), finals }
}

export function historySoFar(
  { operations, unanswered }: Recorder,
  { watches }: WatchRecorder,
): History {
  return {
    operations: [...operations, ...unanswered],
    watches,
    observations: [],
    finals: [],
    logs: [],
  }
}

/** Revokes all leases, writes once more, and reads that write on every member. */
async function finishWrites(cluster: ProcessCluster, recorder: Recorder): Promise<void> {
  const [first] = cluster.members
  if (first === undefined) throw new Error('there is no member')
  await until('no lease is left', async () => {
    const leases = await leasesOf(first)
    for (const lease of leases) await ask(recorder, first, { type: 'lease-revoke', lease })
    return leases.length === 0 ? true : undefined
  })
  const put = { type: 'put', key: TOMBSTONE, value: TOMBSTONE } as const
  if ((await ask(recorder, first, put)) === undefined) throw new Error('the last write failed')
  for (const member of cluster.members) {
    // A busy machine may cause an election, which fails a read.
    await until(`the last read of ${member.name}`, () =>
      ask(recorder, member, { type: 'range', key: TOMBSTONE }),
    )
  }
}

/**
 * Collects the members' errors, above all corruption alarms. A busy machine may cause an election.
 */
export async function complaints({ members }: ProcessCluster): Promise<string[]> {
  const all = await Promise.all(
    members.map(async (member) => {
      const { errors } = await member.ok('Maintenance.Status', {})
      return (errors as string[])
        .filter((error) => error !== NO_LEADER)
        .map((error) => `${member.name}: ${error}`)
    }),
  )
  return all.flat()
}

/** Returns each member's state, once all have applied the same entries. */
async function finalStates(cluster: ProcessCluster, recorder: Recorder): Promise<FinalState[]> {
  await cluster.settled()
  const revision = Math.min(...(await cluster.hashes()).map((hash) => hash.revision))
  return await Promise.all(cluster.members.map((member) => finalState(member, recorder, revision)))
}

async function finalState(
  member: ClusterMember,
  recorder: Recorder,
  revision: number,
): Promise<FinalState> {
  const all = { type: 'range', key: '\0', rangeEnd: '\0', serializable: true } as const
  const range = await ask(recorder, member, all)
  if (range?.result.type !== 'range') throw new Error(`${member.name} has no final state`)
  const hash = await member.ok('Maintenance.HashKV', { revision: String(revision) })
  return {
    member: member.name,
    at: recorder.now,
    revision: range.revision,
    kvs: range.result.kvs,
    hashes: [
      { revision, compactRevision: Number(hash['compact_revision']), hash: Number(hash['hash']) },
    ],
    leases: await leasesOf(member),
  }
}

async function leasesOf(member: ClusterMember): Promise<bigint[]> {
  const { leases } = await member.ok('Lease.LeaseLeases', {})
  return (leases as Message[]).map((lease) => BigInt(String(lease['ID'])))
}

async function ask(
  recorder: Recorder,
  member: ClusterMember,
  request: Request,
): Promise<{ readonly revision: number; readonly result: Result } | undefined> {
  const client = new ChaosClient(member.endpoint, member)
  try {
    const outcome = await recorder.perform(WHO, member.name, client, request, CALL_TIMEOUT_MS)
    return outcome.type === 'ok' ? outcome : undefined
  } finally {
    client.close()
  }
}
