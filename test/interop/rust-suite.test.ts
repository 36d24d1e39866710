/** Runs the Rust client etcd-client's own tests. Their first build takes minutes. */

import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { GrpcClient } from '../support/clients/grpc-client.ts'
import { CACHE } from '../support/programs/cache.ts'
import { findProgram, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'

const CLIENT = 'etcd-client@=0.21.1'
/** The protobuf compiler that the client's build needs. */
const PROTOC = 'protoc-bin-vendored@=3.3.0'
const BUILT = join(CACHE, 'rust-client')
const LIMIT_MS = 20 * 60_000

/** Grouped by the server that the tests need. The test that needs a host "node4" is skipped. */
const RUNS = [
  {
    name: 'one member with short-lived tokens',
    flags: ['--auth-token-ttl=2'],
    words: ['--test', 'client', '--test', 'namespace'],
    passed: 26,
  },
  {
    name: 'answers in parts',
    flags: ['--max-request-bytes=10240'],
    words: ['--test', 'client', 'test_get_stream', '--', '--ignored'],
    passed: 2,
  },
] as const

const cargo = findProgram('cargo')

describe.skipIf(isMissing(cargo))(suiteName('the suite of the Rust client', cargo), () => {
  const bed = new TestBed()
  let suite: string
  let env: Readonly<Record<string, string>>

  beforeAll(async () => {
    const folder = bed.temporaryDirectory()
    await run(folder, 'init', '--quiet', '--name', 'fetched')
    await run(folder, 'add', '--quiet', CLIENT, PROTOC)
    const { packages } = JSON.parse(await run(folder, 'metadata', '--format-version=1')) as {
      readonly packages: readonly { readonly name: string; readonly manifest_path: string }[]
    }
    const sourceOf = (name: string): string =>
      dirname(packages.find((one) => one.name === name)!.manifest_path)
    suite = join(folder, 'suite')
    cpSync(sourceOf('etcd-client'), suite, { recursive: true })
    const protoc = join(sourceOf('protoc-bin-vendored-linux-x86_64'), 'bin/protoc')
    env = { PROTOC: protoc, CARGO_TARGET_DIR: BUILT, CARGO_PROFILE_TEST_DEBUG: '0' }
  }, LIMIT_MS)
  afterAll(() => bed.cleanUp())

  async function run(cwd: string, ...words: string[]): Promise<string> {
    const child = bed.track(new Child(programOf(cargo).path, words, { cwd, env }))
    const { code } = await child.waitForExit(LIMIT_MS)
    expect(code, child.tail(60)).toBe(0)
    return child.stdout.toString()
  }

  test.each(RUNS)('passes: $name', { timeout: LIMIT_MS }, async ({ flags, words, passed }) => {
    const server = await bed.startQuorate({ args: flags })
    const client = new GrpcClient(server.endpoint)
    await client.ok('Auth.UserAdd', { name: 'root', password: 'rootpwd' })
    await client.ok('Auth.RoleAdd', { name: 'root' })
    await client.ok('Auth.UserGrantRole', { user: 'root', role: 'root' })
    client.close()
    const place = join(suite, 'tests/testing.rs')
    const text = readFileSync(place, 'utf8')
    writeFileSync(place, text.replace(/(ENDPOINT: &str = )".*"/, `$1"${server.endpoint}"`))
    const output = await run(suite, 'test', '--locked', ...words)
    const counts = [...output.matchAll(/(\d+) passed/g)].map(([, count]) => Number(count))
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(passed)
    await server.stop()
  })
})
