/** Runs the server under the other versions of Node that the README allows. */

import { afterAll, describe, expect, test } from 'vitest'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import { findProgram, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

const key = Buffer.from('key')

describe.for(['node-oldest', 'node-22', 'node-newest'])('%s', (name) => {
  const found = findProgram(name)
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  const title = suiteName('stores and reports writes, and prints no warnings', found)
  test.skipIf(isMissing(found))(title, async () => {
    const node = programOf(found).path
    const dataDirectory = bed.temporaryDirectory()
    const first = await bed.startQuorate({ node, dataDirectory })
    const writer = new GrpcClient(first.endpoint)
    const watch = writer.stream('Watch.Watch', { create_request: { key } })
    expect(await watch.next()).toMatchObject({ created: true })
    await writer.ok('KV.Put', { key, value: Buffer.from('value') })
    expect(await watch.next()).toMatchObject({ events: [{ kv: { key } }] })
    writer.close()
    expect((await first.stop()).code).toBe(0)

    const second = await bed.startQuorate({ node, dataDirectory })
    const reader = new GrpcClient(second.endpoint)
    const { kvs } = await reader.ok('KV.Range', { key })
    expect(kvs).toMatchObject([{ key, value: Buffer.from('value') }])
    reader.close()
    expect((await second.stop()).code).toBe(0)
    // The log is JSON. Node's own warnings are not.
    const lines = `${first.child.output}${second.child.output}`.trim().split('\n')
    expect(lines.filter((line) => !line.startsWith('{'))).toEqual([])
  })
})
