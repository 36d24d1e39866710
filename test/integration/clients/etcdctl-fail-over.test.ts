/** Needs only an etcdctl of any version. The other tests of etcdctl compare with a real etcd. */

import { afterAll, expect, test } from 'vitest'
import { PATIENT_FLAGS } from '../../support/patience.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import { findEtcdctl, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { until } from '../../support/until.ts'

const etcdctl = findEtcdctl()
const bed = new TestBed()
afterAll(() => bed.cleanUp())

/** Repeats the command while an election makes it fail. */
async function outputOf(endpoint: string, ...args: string[]): Promise<string> {
  const client = new Etcdctl(programOf(etcdctl), endpoint)
  const { stdout } = await until(`etcdctl ${args.join(' ')}`, async () => {
    const result = await client.run([...PATIENT_FLAGS, ...args])
    expect(result.code, result.stderr).toBe(0)
    return result
  })
  return String(stdout)
}

test.skipIf(isMissing(etcdctl))(
  suiteName('etcdctl reads its write after the leader is killed', etcdctl),
  async (test) => {
    const cluster = await bed.startCluster({ test })
    const leader = await cluster.leader()
    expect(await outputOf(leader.endpoint, 'put', 'hello', 'world')).toBe('OK\n')
    await leader.kill9()
    expect(await outputOf(cluster.other(leader).endpoint, 'get', 'hello')).toBe('hello\nworld\n')
  },
)
