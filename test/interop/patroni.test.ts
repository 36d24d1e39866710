/**
 * Patroni records PostgreSQL's primary in etcd, using only the JSON API. Its own client runs here
 * unchanged, including while the cluster loses its leader.
 */

import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { findPython, pythonWith } from '../support/programs/python.ts'
import { TestBed } from '../support/processes/test-bed.ts'

const SCRIPT = fileURLToPath(new URL('./python/patroni_nodes.py', import.meta.url))
const PATRONI = 'patroni[etcd3,psycopg3]==4.*'
const INSTALL_LIMIT_MS = 240_000
const python = findPython()

describe.skipIf(isMissing(python))(suiteName('Patroni', python), () => {
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  test('Patroni nodes agree on a primary across a leader change', async (test) => {
    const own = pythonWith(bed.temporaryDirectory(), [PATRONI], INSTALL_LIMIT_MS)
    const cluster = await bed.startCluster({ test })
    const hosts = cluster.members.map(({ endpoint }) => endpoint).join(',')
    const nodes = new Child(own, [SCRIPT, hosts], { stdin: '', holdsStdin: true })
    bed.track(nodes)
    await nodes.waitForOutput(/waits/)
    await (await cluster.leader()).kill9()
    nodes.write('go on\n')
    const { code } = await nodes.waitForExit()
    expect([code, nodes.stdout.toString()], nodes.stderr).toEqual([
      0,
      [
        'initialised: True False',
        'took the lock: True False',
        'members: one two',
        'leads: one',
        'waits',
        'leads still: one',
        'took over: True two',
        '',
      ].join('\n'),
    ])
  })
})
