/** Go's client, etcdctl and `quorate/client` contend for one lock, on Quorate and on etcd. */

import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { open, take, ttl, untilQueued } from '../client/library/support.ts'
import { Child } from '../support/processes/child-process.ts'
import { findGo } from '../support/programs/go.ts'
import { PATIENCE_MS, PATIENT_FLAGS } from '../support/patience.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  suiteName,
} from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { buildPrograms, fetchLibrary, NEWEST_CLIENT } from './go-modules.ts'

const ROUNDS = 10
/** For a cold download and build. The full-speed test compiles the same library. */
const FETCH_MS = 280_000
const [etcd, etcdctl] = [findEtcd(), findEtcdctl()]
const needs = [findGo(), etcd, etcdctl]

describe.skipIf(isMissing(...needs))(suiteName('three kinds of clients', ...needs), () => {
  const bed = new TestBed()
  let folder: string
  afterAll(() => bed.cleanUp())
  beforeAll(() => {
    folder = bed.temporaryDirectory()
    cpSync(new URL('./lock-contender/main.go', import.meta.url), join(folder, 'main.go'))
    fetchLibrary(folder, NEWEST_CLIENT, FETCH_MS)
    buildPrograms(folder, PATIENCE_MS)
  })

  test.for(['Quorate', 'etcd'])('take turns and lose no write on %s', async (kind) => {
    const { endpoint } = await (kind === 'etcd'
      ? bed.startEtcd(programOf(etcd))
      : bed.startQuorate())
    const db = await open({ endpoints: endpoint })
    const gate = await take(db, '/lock')
    const { path } = programOf(etcdctl)
    const flags = ['--endpoints', endpoint, ...PATIENT_FLAGS]
    const lock = ['lock', '/lock', `--ttl=${ttl}`, '--', path, ...flags, 'put', '/tally', 'e']
    bed.track(new Child(path, [...flags, ...lock]))
    await untilQueued(db, '/lock', 2)
    const go = bed.track(new Child(join(folder, 'bin/tutorial'), [endpoint, String(ROUNDS)]))
    await untilQueued(db, '/lock', 3)
    const tally = async (): Promise<string | undefined> => (await db.get('/tally'))?.value
    const count = async (): Promise<void> => {
      for (let round = 0; round < ROUNDS; round++) {
        await db.withLock('/lock', async () => db.put('/tally', `${await tally()}n`), { ttl })
      }
    }
    const counting = count()
    await untilQueued(db, '/lock', 4)
    expect(await tally()).toBeUndefined()
    await Promise.all([gate.finish(), counting, go.waitForExit()])
    expect(await tally(), go.output).toMatch(new RegExp(`^egn[gn]{${2 * ROUNDS - 2}}$`))
  })
})
