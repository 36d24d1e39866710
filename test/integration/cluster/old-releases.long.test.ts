/** Clusters with members of releases before the last one, each of which needs a build. */

import { afterAll, describe, expect, it } from 'vitest'
import { runInProcess } from '../../cli/in-process.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { isMissing, suiteName } from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { restartAsLeader, startRelease } from './rolling-upgrade.ts'

const beforeKeptRecords = findRelease('0.4.0')
const beforeSchemas = findRelease('0.3.0')
const NEEDS = [beforeKeptRecords, beforeSchemas]

describe.skipIf(isMissing(...NEEDS))(suiteName('a rolling upgrade and back', ...NEEDS), () => {
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  it('keeps a deleted key deleted after a step back to 0.4.0 with a saved index', async (test) => {
    builtRelease('0.4.0')
    const { cluster, steps } = await startRelease(bed, test, beforeKeptRecords)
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
    const { cluster, steps } = await startRelease(bed, test, beforeSchemas)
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
      expect([quota.code, quota.stderr.split('before 0.9.0').length - 1]).toEqual([code, 2 - done])
      if (done > 0) continue
      expect((await setQuota(cluster.member(2).clientUrl)).stderr).toContain('needs Quorate 0.9.0')
    }
  })
})
