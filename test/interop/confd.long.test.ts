/**
 * confd writes a program's settings from keys. The calls of its etcd 3 backend, made with etcd's
 * own library, must see every change, even while the cluster loses its leader.
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { findGo } from '../support/programs/go.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'
import { buildProgram } from './go-modules.ts'

const LIBRARY = 'go.etcd.io/etcd/client/v3@v3.5.33'
const KEY = '/web/port'
const BUILD_TIMEOUT_MS = 600_000

const go = findGo()

describe.skipIf(isMissing(go))(suiteName("confd's calls", go), () => {
  const bed = new TestBed()
  let program: string

  beforeAll(() => {
    program = buildProgram('confd', LIBRARY, bed.temporaryDirectory(), BUILD_TIMEOUT_MS)
  }, BUILD_TIMEOUT_MS)
  afterAll(() => bed.cleanUp())

  test('see every change, including across a leader change', async (test) => {
    const cluster = await bed.startCluster({ test })
    const leader = await cluster.leader()
    const follower = cluster.other(leader)
    const put = async (value: string): Promise<void> => {
      const request = { key: Buffer.from(KEY), value: Buffer.from(value) }
      await until('a put', () => follower.ok('KV.Put', request))
    }
    await put('one')
    const endpoints = cluster.members.map(({ endpoint }) => endpoint).join(',')
    const child = bed.track(new Child(program, [endpoints]))
    await child.waitForOutput(new RegExp(`${KEY} = one\n`))
    await put('two')
    await child.waitForOutput(new RegExp(`${KEY} = two\n`))
    await leader.kill9()
    await put('three')
    await child.waitForOutput(new RegExp(`${KEY} = three\n`))
    expect(child.running).toBe(true)
  })
})
