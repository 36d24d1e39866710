/** Runs common calls with jetcd, etcd's Java client. */

import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { Message } from '../support/clients/grpc-client.ts'
import { Child } from '../support/processes/child-process.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { testTour } from '../support/clients/client-tour.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { javaCommand, MAVEN } from './jetcd.ts'

const SOURCES = fileURLToPath(new URL('./java', import.meta.url))
const LIMIT_MS = 240_000

describe.skipIf(isMissing(MAVEN))(suiteName("jetcd's lock", MAVEN), () => {
  it(
    'keeps its key when it is repeated under a hanging leader',
    { timeout: LIMIT_MS },
    async (test) => {
      const bed = new TestBed()
      test.onTestFinished(() => bed.cleanUp())
      const [java, ...words] = await javaCommand(join(SOURCES, 'Locks.java'))
      const cluster = await bed.startCluster({ test })
      const leader = await cluster.leader()
      const follower = cluster.other(leader)
      const child = bed.track(new Child(java, [...words, follower.clientUrl, String(leader.pid)]))
      expect((await child.waitForExit(LIMIT_MS)).code, child.tail(40)).toBe(0)
      leader.resume()
      await cluster.settled()
      const { kvs, header } = await follower.ok('KV.Range', {
        key: btoa('l'),
        range_end: btoa('m'),
      })
      expect(kvs.map(({ key }: Message) => `${key}\n`).join('')).toBe(child.stdout.toString())
      // The warm-up ends at revision 3. A deletion would add a revision without a version.
      const puts = kvs.reduce((sum: number, { version }: Message) => sum + Number(version), 0)
      expect(Number(header.revision)).toBe(3 + puts)
    },
  )
})

testTour({
  name: "etcd's client for Java",
  need: MAVEN,
  prepare: () => javaCommand(join(SOURCES, 'Tour.java')),
  addressOf: ({ clientUrl }) => clientUrl,
  limitMs: LIMIT_MS,
  lines: [
    'put over: 1',
    'get a prefix: [p/x, p/y]',
    'transaction: 3',
    'transaction again: false',
    'put without a key: StatusRuntimeException: INVALID_ARGUMENT: etcdserver: key is not provided',
    'watch: PUT old, was ',
    'watch: PUT new, was old',
    'watch: DELETE , was new',
    'watch what is compacted: etcdserver: mvcc: required revision has been compacted',
    'kept alive: 1',
    'revoked: 0',
    'revoke again: StatusRuntimeException: NOT_FOUND: etcdserver: requested lease not found',
    'lock that another has: TimeoutException: null',
    'unlocked: true',
    'nobody leads: NoLeaderException: null',
    'leader: ann',
    'leader: ann, later',
    'ann elsewhere: StatusRuntimeException: PERMISSION_DENIED: etcdserver: permission denied',
    'nobody: StatusRuntimeException: INVALID_ARGUMENT: etcdserver: user name is empty',
    'ann, whose token has ended: hers',
  ],
})
