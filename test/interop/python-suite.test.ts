/** Runs the Python client etcd3's own tests against three members. */

import { execFileSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { findEtcdctl, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { findPython, pythonWith } from '../support/programs/python.ts'
import { TestBed } from '../support/processes/test-bed.ts'

const CLIENT = 'etcd3-0.12.0'
const PACKAGES = ['protobuf<3.21', 'grpcio', 'six', 'tenacity', 'pytest<8', 'mock', 'hypothesis']
const LIMIT_MS = 10 * 60_000
const PASSED_MIN = 60

/** These tests look for members at port 2379, or by process name. */
const ELSEWHERE = ['TestAlarms', 'test_compact', 'quorum', 'serializable', 'test_member_list']
/** These tests need old versions of their packages, or of etcdctl. */
const OLD = [
  'test_user_pwd_auth',
  'test_lock_acquire',
  'test_lock_contended',
  'test_lock_double',
  'test_snapshot',
]

const python = findPython()
const etcdctl = findEtcdctl()

describe.skipIf(isMissing(python, etcdctl))(
  suiteName('the suite of the Python client', python, etcdctl),
  () => {
    const bed = new TestBed()
    afterAll(() => bed.cleanUp())

    test('passes', { timeout: LIMIT_MS }, async (context) => {
      const folder = bed.temporaryDirectory()
      const run = (program: string, ...words: string[]): void => {
        execFileSync(program, words, { cwd: folder, stdio: 'pipe', timeout: LIMIT_MS })
      }
      const own = pythonWith(folder, PACKAGES, LIMIT_MS)
      const source = ['--no-deps', '--no-binary', 'etcd3', CLIENT.replace('-', '==')]
      run(own, '-m', 'pip', 'download', '--quiet', ...source)
      run('tar', 'xzf', `${CLIENT}.tar.gz`)

      const cluster = await bed.startCluster({ test: context })
      const left = [...ELSEWHERE, ...OLD].map((name) => `not ${name}`).join(' and ')
      const env = {
        PYTHON_ETCD_HTTP_URL: cluster.member(0).clientUrl,
        TEST_ETCD_VERSION: 'v3.4.0',
        PYTHONPATH: fileURLToPath(new URL('./python', import.meta.url)),
        PATH: `${dirname(programOf(etcdctl).path)}:${process.env['PATH']}`,
      }
      const words = ['-m', 'pytest', '-q', '-p', 'suite_profile', 'tests/test_etcd3.py', '-k', left]
      const child = bed.track(new Child(own, words, { cwd: join(folder, CLIENT), env }))
      const { code } = await child.waitForExit(LIMIT_MS)
      expect(code, child.tail(40)).toBe(0)
      const passed = /(\d+) passed/.exec(child.output)?.[1]
      expect(Number(passed)).toBeGreaterThan(PASSED_MIN)
    })
  },
)
