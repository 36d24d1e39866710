import { afterAll, expect, onTestFinished, test } from 'vitest'
import { GrpcClient } from '../../../support/clients/grpc-client.ts'
import { watchOver } from '../../../support/clients/watch-transports.ts'
import { TestBed } from '../../../support/processes/test-bed.ts'

const PUTS = 200
const bed = new TestBed()
afterAll(() => bed.cleanUp())

test.each([
  ['gRPC', 'native'],
  ['gRPC', 'grpc-js'],
  ['JSON', 'native'],
  ['a WebSocket', 'native'],
] as const)(
  'two watches over %s (%s) get concurrent puts in order, one in each response',
  async (transport, engine) => {
    const { endpoint } = await bed.startQuorate({ args: [`--grpc-engine=${engine}`] })
    const keys = [{ key: btoa('a') }, { key: btoa('b') }]
    const next = await watchOver(transport, endpoint, keys)
    const writer = new GrpcClient(endpoint)
    onTestFinished(() => writer.close())
    await Promise.all(Array.from({ length: PUTS }, (_, i) => writer.ok('KV.Put', keys[i % 2]!)))
    for (let put = 0; put < PUTS; put++) {
      const revision = String(put + 2)
      expect(await next()).toMatchObject({
        header: { revision },
        events: [{ kv: { mod_revision: revision } }],
      })
    }
  },
)
