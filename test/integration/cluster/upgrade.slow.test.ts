/** Upgrades a cluster of the last release one member at a time, and downgrades it the same way. */

import { execFileSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { filesIn } from '../../backup/recording.ts'
import { CheckedLoad } from '../../chaos/checked-load.ts'
import { contentsBy, type Call } from '../../fixtures/data.ts'
import { addUsers, usersBy } from '../../fixtures/users.ts'
import { fill } from '../../fixtures/writing.ts'
import { put as putKey, restorable, saved } from '../../recovery/own-backup.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { restartAsLeader, startRelease } from './rolling-upgrade.ts'

const SHORT_LOG = ['--snapshot-count', '10', '--snapshot-catchup-entries', '5']
const INSTALLED = /applied snapshot/

const release = findRelease()

describe.skipIf(isMissing(release))(suiteName('a rolling upgrade and back', release), () => {
  const bed = new TestBed()
  beforeAll(() => void builtRelease())
  afterAll(() => bed.cleanUp())

  it('keeps one timeline in the backup, which restores after the step back', async (test) => {
    const repository = bed.temporaryDirectory()
    const { cluster, steps } = await startRelease(bed, test, release, [
      '--backup-to',
      repository,
      '--restore-if-empty',
    ])
    await saved(await cluster.leader(), 1)
    for (const [step, { member, replace }] of steps.entries()) {
      await member.terminate()
      replace()
      await restartAsLeader(cluster, member)
      await saved(member, await putKey(member, `step ${step}`))
    }
    await restorable(await cluster.leader())
    expect(cluster.log).not.toMatch(/stopped serving|--claim/)
    expect(filesIn(repository, '.history')).toHaveLength(1)
    const restore = [programOf(release).path, 'restore', repository, '--dry-run']
    expect(execFileSync(process.execPath, restore, { encoding: 'utf8', stdio: 'pipe' })).toContain(
      'with 6 keys',
    )
  })

  it('keeps keys, leases and users when members catch up from snapshots', async (test) => {
    const { cluster, steps } = await startRelease(bed, test, release, SHORT_LOG)
    await addUsers(callOf(cluster.member(0)))
    for (const { member, replace } of steps) {
      await member.terminate()
      await fill(callOf(await cluster.leader()))
      replace()
      await restartAsLeader(cluster, member)
      expect(member.output).toMatch(INSTALLED)
      await fill(callOf(cluster.other(member)))
      const [first, ...others] = await Promise.all(cluster.members.map(stateOf))
      expect(others).toEqual([first, first])
    }
  })

  it('keeps the history of clients and watches correct under load', async (test) => {
    const { cluster, steps } = await startRelease(bed, test, release)
    const load = await CheckedLoad.start(cluster)
    for (const { member, replace } of steps) {
      await member.terminate()
      await load.more()
      replace()
      await restartAsLeader(cluster, member)
      await load.more()
    }
    await load.check()
  })
})

async function stateOf(member: ClusterMember): Promise<unknown> {
  return [await contentsBy(callOf(member)), await usersBy(callOf(member))]
}

function callOf(member: ClusterMember): Call {
  return (method, request) => member.ok(method, request)
}
