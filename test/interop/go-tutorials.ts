/**
 * Runs eight tutorial programs, written with etcd's Go client, against this server and a real etcd.
 * Both must print the same lines.
 */

import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { findGo } from '../support/programs/go.ts'
import { findEtcd, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { buildPrograms, fetchLibrary } from './go-modules.ts'

const SOURCES = fileURLToPath(new URL('./go', import.meta.url))
const BUILD_TIMEOUT_MS = 600_000

/** In run order. The later programs run concurrently. */
const TRANSCRIPTS: readonly (readonly [program: string, lines: readonly string[]])[] = [
  [
    'connect',
    [
      'put: the value was "hello"',
      'get: connect/greeting = "hello, world", version 2',
      'get at its first revision: "hello"',
      'get of an absent key: 0 found',
      'prefix: connect/fruit/pear',
      'prefix: connect/fruit/fig',
      'prefix: 2 of 3, more: true',
      'txn: succeeded: true, the value is "bye"',
      'delete: 4 keys',
      'put without a key: etcdserver: key is not provided',
    ],
  ],
  [
    'watch', // compacts, so it must not run beside a watch from the past
    [
      'live: created',
      'live: PUT watch/config = "1" at +1, created false, modified true, before: "0"',
      'live: PUT watch/new = "x" at +2, created true, modified false, before: none',
      'live: DELETE watch/config = "" at +3, created false, modified false, before: "1"',
      'live: DELETE watch/new = "" at +3, created false, modified false, before: "x"',
      'live: cancelled, its channel is closed',
      'past: PUT watch/config = "0" at +0, created true, modified false, before: none',
      'past: PUT watch/config = "1" at +1, created false, modified true, before: none',
      'past: DELETE watch/config = "" at +3, created false, modified false, before: none',
      'puts alone: PUT watch/config = "0" at +0, created true, modified false, before: none',
      'puts alone: PUT watch/config = "1" at +1, created false, modified true, before: none',
      'puts alone: PUT watch/new = "x" at +2, created true, modified false, before: none',
      'compacted: etcdserver: mvcc: required revision has been compacted, since +2',
    ],
  ],
  [
    'auth', // the others have no users, so it must not run beside them
    [
      'nobody: etcdserver: user name is empty',
      'a guess: etcdserver: authentication failed, invalid user ID or password',
      'ann elsewhere: etcdserver: permission denied',
      'ann lists users: etcdserver: permission denied',
      'ann again: red',
      'ann hears: blue',
    ],
  ],
  [
    'lease',
    [
      'granted a lease of 5 s',
      'the key is there: "short-lived", with the lease: true',
      'the lease of 5 s holds ["lease/key"]',
      'the key is gone: DELETE',
      'not before its time: true, soon after it: true',
      'get: 0 found',
      'the lease has -1 s to live',
      'revoke: etcdserver: requested lease not found',
      'put: etcdserver: requested lease not found',
    ],
  ],
  [
    'keepalive',
    [
      'granted a lease of 2 s',
      'after two lifetimes the key is there: "held"',
      'the keep-alive has ended',
      'the key is gone: DELETE',
      'soon after its time: true',
      'keep-alive: etcdserver: requested lease not found',
    ],
  ],
  [
    'mutex',
    [
      'acquired lock for s1',
      's2 waits, there are 2 keys',
      'released lock for s1',
      'acquired lock for s2',
      's1 gives up: context deadline exceeded',
      's2 is closed, acquired lock for s1',
      'keys left behind: 0',
    ],
  ],
  [
    'election',
    [
      'before: election: no leader',
      'alice is elected',
      'observed alice',
      'observed alice again',
      'bob campaigns',
      'the leader is alice again',
      'alice resigns',
      'bob is elected',
      'observed bob',
      'alice proclaims: election: not leader',
      'bob goes away',
      'alice is elected',
      'observed alice once more',
      'after: election: no leader',
    ],
  ],
  [
    'discovery',
    [
      'found services/api/1 at 10.0.0.1:80',
      'joined: services/api/2 at 10.0.0.2:80',
      'joined: services/db/1 at 10.0.0.3:5432',
      '3 services',
      'db/1 signs off',
      'left: services/db/1 at 10.0.0.3:5432',
      'api/2 crashes',
      'left: services/api/2 at 10.0.0.2:80',
      'still there: services/api/1 at 10.0.0.1:80',
    ],
  ],
]
/** In 3.4, a client with a token cannot log in again, because the old token is refused first. */
const ONE_BY_ONE = TRANSCRIPTS.slice(0, 3)
const TOGETHER = TRANSCRIPTS.slice(3)

const go = findGo()
const etcd = findEtcd()

const SERVERS = ['this server', 'a real etcd'] as const

export function testTutorialsWith(library: string): void {
  describe.skipIf(isMissing(go))(suiteName(library, go), () => {
    const bed = new TestBed()
    let programs: string

    beforeAll(() => {
      const folder = bed.temporaryDirectory()
      cpSync(SOURCES, folder, { recursive: true })
      fetchLibrary(folder, library, BUILD_TIMEOUT_MS)
      buildPrograms(folder, BUILD_TIMEOUT_MS)
      programs = join(folder, 'bin')
    }, BUILD_TIMEOUT_MS)
    afterAll(() => bed.cleanUp())

    describe.each(SERVERS)('against %s', (server) => {
      const against = server === 'a real etcd' ? [etcd] : []
      describe.skipIf(isMissing(...against))(
        suiteName('prints the expected lines', ...against),
        () => {
          let endpoint: string
          beforeAll(async () => {
            const node =
              server === 'a real etcd'
                ? await bed.startEtcd(programOf(etcd))
                : await bed.startQuorate()
            endpoint = node.endpoint
          })

          const isOld = server === 'a real etcd' && etcd.ok && etcd.program.version[1] < 5
          it.each(isOld ? ONE_BY_ONE.filter(([name]) => name !== 'auth') : ONE_BY_ONE)(
            '%s',
            async (program, lines) => {
              await run(bed, join(programs, program), endpoint, lines)
            },
          )
          it.concurrent.each(TOGETHER)('%s', async (program, lines) => {
            await run(bed, join(programs, program), endpoint, lines)
          })
        },
      )
    })
  })
}

async function run(
  bed: TestBed,
  program: string,
  endpoint: string,
  lines: readonly string[],
): Promise<void> {
  const child = bed.track(new Child(program, [endpoint]))
  const { code } = await child.waitForExit()
  expect(child.stdout.toString('utf8').trimEnd().split('\n'), child.stderr).toEqual(lines)
  expect(code, child.stderr).toBe(0)
}
