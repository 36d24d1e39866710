/** Runs common calls with jetcd, etcd's Java client. */

import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { testTour } from '../support/clients/client-tour.ts'
import { findProgram, programOf } from '../support/programs/programs.ts'

const SOURCES = fileURLToPath(new URL('./java', import.meta.url))
const LIMIT_MS = 240_000

const maven = findProgram('mvn')

testTour({
  name: "etcd's client for Java",
  need: maven,
  prepare: (folder) => {
    cpSync(SOURCES, folder, { recursive: true })
    const words = ['-q', '-B', 'dependency:copy-dependencies', '-DoutputDirectory=lib']
    execFileSync(programOf(maven).path, words, { cwd: folder, stdio: 'pipe', timeout: LIMIT_MS })
    return ['java', '-cp', join(folder, 'lib/*'), join(folder, 'Tour.java')]
  },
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
