/** The short, seeded part of the request fuzzing, and the batches that it once found to fail. */

import { expect, it } from 'vitest'
import { newMemoryServer } from '../../support/members/memory-server.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { RPCS, type Call, type Fields } from './arbitrary-calls.ts'
import { JSON_PATHS } from './client.ts'
import { checkRequests, runBatch } from './property.ts'

it('draws from all RPCs, and each of etcd has a JSON path except RangeStream', async () => {
  const server = await newMemoryServer()
  await server.start()
  const served = server.methods().map(({ path }) => path)
  await server.stop()
  const paths = [...RPCS.keys()]
  expect(served.filter((path) => !path.startsWith('/grpc.health')).toSorted()).toEqual(
    paths.toSorted(),
  )
  expect(
    paths.filter(
      (path) =>
        !JSON_PATHS.has(path) && !/^\/(clients|usage|standby|history|settings)pb/.test(path),
    ),
  ).toEqual(['/etcdserverpb.KV/RangeStream'])
})

it('leaves a member healthy after any requests', async () => {
  const census = await checkRequests({ seed: TEST_SEED, batches: 20 * TEST_FACTOR, batchSize: 250 })
  // The requests reach deep. A few methods, such as Proclaim, succeed only after a rare run of
  // calls. Those of the Login service need an issuer or a password.
  const neverSucceeded = [...RPCS.keys()].filter(
    (path) => !census.has(path) && !path.startsWith('/loginpb.'),
  )
  expect(neverSucceeded.length, neverSucceeded.join()).toBeLessThanOrEqual(7)
})

function call(method: string, fields: Fields): Call {
  return { path: `/etcdserverpb.${method}`, by: 'json', caller: 'root', requests: [fields] }
}

const FOUND: Readonly<Record<string, readonly Call[]>> = {
  'an alarm without a member id': [
    call('Maintenance/Alarm', [
      ['action', 1n],
      ['alarm', 1n],
    ]),
  ],
  'a member whose URL nobody can dial': [call('Cluster/MemberAdd', [['peerURLs', 'http://p:0']])],
  'names that are longer than the keys of bbolt': ['UserAdd', 'RoleAdd'].flatMap((method) =>
    ['a', 'b', 'c'].map((start) => call(`Auth/${method}`, [['name', { start, length: 500_000 }]])),
  ),
}

it.each(Object.entries(FOUND))('leaves a member healthy after %s', async (_name, calls) => {
  await expect(runBatch({ hasUsersOn: false, crashes: true, calls })).resolves.toBeUndefined()
})
