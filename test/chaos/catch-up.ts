/**
 * The law of catching up: under writes that never pause, a member whose link is faster than those
 * writes becomes level, with at most one snapshot from each leader.
 */

import type { ClusterMember } from '../support/processes/cluster-member.ts'
import type { SeededRandom } from '../support/seeded-random.ts'
import { untilUndone } from './background-work.ts'
import { isolate, SHORT_LOG, untilSnapshot } from './network-faults.ts'
import type { Disturbance, Fault, Site } from './ports.ts'
import { leaderOf } from './targets.ts'

/** The proxy holds 256 KiB, so this allows about 3 MB a second. */
const DELAY_MS = 100
/** 0.8 MB a second. That fills the leader's window several times during a snapshot. */
const VALUE_BYTES = 80_000
const WRITE_EVERY_MS = 100

async function returnSlowly(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const member = (await untilSnapshot(site, draws)).touches.members![0]!
  const termBefore = (await member.status().catch(() => undefined))?.term ?? 0
  const before = snapshotsOf(member)
  const puts: Promise<boolean>[] = []
  const stopWriting = await untilUndone(site, async () => {
    const value = `${puts.length}`.padEnd(VALUE_BYTES, '.')
    puts.push(site.perform({ type: 'put', key: '/ballast/steady', value }))
    await site.elapse(WRITE_EVERY_MS)
  })
  const slowLink = isolate(site, member, { type: 'delay', ms: () => DELAY_MS })
  const attempt = async (): Promise<void> => {
    const { applied, term } = await (await leaderOf(site, draws)).status()
    await site.elapse(10 * DELAY_MS)
    const snapshots = snapshotsOf(member) - before
    if (snapshots > 1 + term - termBefore) throw new Error(`it has needed ${snapshots} snapshots`)
    if ((await member.status()).applied < applied) throw new Error('it is still behind')
  }
  const undo = async (): Promise<void> => {
    await slowLink.undo()
    await stopWriting()
    await Promise.all(puts)
  }
  return { touches: slowLink.touches, duty: { party: member.name, member, attempt }, undo }
}

function snapshotsOf({ log }: ClusterMember): number {
  return log.split('applied snapshot').length - 1
}

export const CATCH_UP: Fault = {
  name: 'catch-up',
  about: 'a member returns over a slow link, under writes that never pause',
  nodes: [3],
  lastsMs: [0, 0],
  // No snapshot of this size gets through connections that close several times a second.
  notWith: ['cut-in-frames'],
  rig: { flags: [...SHORT_LOG, '--memory-budget', '128MiB'], hasBallast: true, hasPlainLoad: true },
  apply: returnSlowly,
}
