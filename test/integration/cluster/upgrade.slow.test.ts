/** Upgrades a cluster of the last release one member at a time, and downgrades it the same way. */

import { execFileSync } from 'node:child_process'
import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest'
import { filesIn } from '../../backup/recording.ts'
import { CheckedLoad } from '../../chaos/checked-load.ts'
import { runInProcess } from '../../cli/in-process.ts'
import { contentsBy, type Call } from '../../fixtures/data.ts'
import { addUsers, usersBy } from '../../fixtures/users.ts'
import { fill } from '../../fixtures/writing.ts'
import { put as putKey, restorable, saved } from '../../recovery/own-backup.ts'
import type { ProcessCluster } from '../../support/processes/cluster.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { isMissing, programOf, serverCommand, suiteName } from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

const SHORT_LOG = ['--snapshot-count', '10', '--snapshot-catchup-entries', '5']
const INSTALLED = /applied snapshot/

const release = findRelease()
const beforeKeptRecords = findRelease('0.4.0')
const beforeSchemas = findRelease('0.3.0')

describe.skipIf(isMissing(release, beforeKeptRecords, beforeSchemas))(
  suiteName('a rolling upgrade and back', release, beforeKeptRecords, beforeSchemas),
  () => {
    const bed = new TestBed()
    beforeAll(() => void builtRelease())
    afterAll(() => bed.cleanUp())

    /** Each member runs a link to its program, so a restart with the same command can change it. */
    async function startRelease(test: TestContext, args: readonly string[], from = release) {
      const links = bed.temporaryDirectory()
      const install = (name: string, program: string): string => {
        rmSync(join(links, name), { force: true })
        symlinkSync(program, join(links, name))
        return join(links, name)
      }
      const old = programOf(from).path
      const cluster = await bed.startCluster({
        test,
        args,
        commandOf: (name) => [process.execPath, install(name, old)],
      })
      const steps = [serverCommand()[1]!, old].flatMap((program) =>
        cluster.members.map((member) => ({ member, replace: () => install(member.name, program) })),
      )
      return { cluster, steps }
    }

    it('keeps one timeline in the backup, which restores after the step back', async (test) => {
      const repository = bed.temporaryDirectory()
      const { cluster, steps } = await startRelease(test, [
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
      expect(
        execFileSync(process.execPath, restore, { encoding: 'utf8', stdio: 'pipe' }),
      ).toContain('with 6 keys')
    })

    it('keeps keys, leases and users when members catch up from snapshots', async (test) => {
      const { cluster, steps } = await startRelease(test, SHORT_LOG)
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

    it('keeps a deleted key deleted after a step back to 0.4.0 with a saved index', async (test) => {
      builtRelease('0.4.0')
      const { cluster, steps } = await startRelease(test, [], beforeKeptRecords)
      const member = cluster.member(0)
      const put = (key: string) => member.ok('KV.Put', { key: Buffer.from(key) })
      const compact = async (physical: boolean): Promise<void> => {
        const { header } = await put('last')
        await member.ok('KV.Compact', { revision: header.revision, physical })
      }
      const restart = async (step: number): Promise<void> => {
        await member.terminate()
        steps[step]!.replace()
        await restartAsLeader(cluster, member)
      }
      await restart(0)
      await put('replaced')
      // A smaller store saves no index.
      for (let txn = 0; txn < 800; txn++) {
        const keys = Array.from({ length: 128 }, (_, i) => Buffer.from(`${txn}/${i}`))
        await member.ok('KV.Txn', { success: keys.map((key) => ({ request_put: { key } })) })
      }
      await put('replaced')
      await compact(false)
      await expect
        .poll(() => member.output, { timeout: 60_000 })
        .toMatch(/saved the key index[^]*finished scheduled compaction/)

      // The release deletes the tombstone, so it must know of the first put, which was kept.
      await restart(cluster.members.length)
      await member.ok('KV.DeleteRange', { key: Buffer.from('replaced') })
      await compact(true)
      await restart(0)
      const found = await member.ok('KV.Range', { key: Buffer.from('replaced') })
      expect(found['kvs']).toEqual([])
      expect(member.output).toMatch(/from-saved-index\W+false/)
    })

    it('names the members that cannot check a schema or a quota, until they are upgraded', async (test) => {
      builtRelease('0.3.0')
      const { cluster, steps } = await startRelease(test, [], beforeSchemas)
      const words = ['schema', 'set', '/n', '-', '--endpoints', cluster.member(0).clientUrl]
      for (const [done, { member, replace }] of steps.slice(0, 3).entries()) {
        await member.terminate()
        replace()
        await restartAsLeader(cluster, member)
        const { code, stderr } = await runInProcess(words, '{"type": "integer"}')
        const named = [...stderr.matchAll(/(\w+) runs a release before/g)].map(([, name]) => name!)
        expect(named.toSorted()).toEqual(cluster.members.slice(done + 1).map(({ name }) => name))
        expect(code).toBe(done === 2 ? 0 : 3)
        const setQuota = (url: string) =>
          runInProcess(['quota', 'set', '/n', '--keys', '9', '--endpoints', url])
        const quota = await setQuota(member.clientUrl)
        expect([quota.code, quota.stderr.split('before 0.9.0').length - 1]).toEqual([
          code,
          2 - done,
        ])
        if (done > 0) continue
        expect((await setQuota(cluster.member(2).clientUrl)).stderr).toContain(
          'needs Quorate 0.9.0',
        )
      }
    })

    it('keeps the history of clients and watches correct under load', async (test) => {
      const { cluster, steps } = await startRelease(test, [])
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
  },
)

/** The next member then catches up from this one, so each version leads the other. */
async function restartAsLeader(cluster: ProcessCluster, member: ClusterMember): Promise<void> {
  member.relaunch()
  await cluster.ready()
  await cluster.moveLeaderTo(member)
}

async function stateOf(member: ClusterMember): Promise<unknown> {
  return [await contentsBy(callOf(member)), await usersBy(callOf(member))]
}

function callOf(member: ClusterMember): Call {
  return (method, request) => member.ok(method, request)
}
