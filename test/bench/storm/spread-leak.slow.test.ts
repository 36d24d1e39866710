/** A small storm: an application leaks streams from many addresses, beside a steady bystander. */

import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parseOptions } from '../../../bench/options.ts'
import { withTls } from '../../../bench/servers/certificate.ts'
import { findTargets } from '../../../bench/servers/targets.ts'
import { Cleanup } from '../../../bench/storm/cleanup.ts'
import { builtClients } from '../../../bench/storm/clients.ts'
import { findMemoryObstacle } from '../../../bench/storm/cluster.ts'
import { measureStorm } from '../../../bench/storm/scenario.ts'
import type { Storm } from '../../../bench/storm/storms.ts'
import { findGo } from '../../support/programs/go.ts'
import { isMissing, suiteName } from '../../support/programs/programs.ts'

const BUILD_LIMIT_MS = 15 * 60_000
const REFUSAL = 'the member is short of memory'
const STORM: Storm = { name: 'leak', loads: ['leaked-streams'], faults: [], isPatient: true }
const go = findGo()

describe.skipIf(isMissing(go))(suiteName('three members with 128 MiB', go), () => {
  let program: string
  beforeAll(() => void (program = builtClients()!), BUILD_LIMIT_MS)

  test('refuse a leak of streams from many addresses, and the bystander loses nothing', async () => {
    // Files in /dev/shm, where the other tests write, would count as the members' memory.
    const dataDir = '--data-dir=node_modules/.cache'
    const options = parseOptions(['--only=quorate', '--memory=128', '--seconds=8', dataDir])
    const [target] = await withTls(findTargets(options))
    const hasCgroups = findMemoryObstacle().memory === undefined
    const cleanup = new Cleanup()
    onTestFinished(() => cleanup.run())

    const run = { storm: STORM, target: target!, options, program, hasCgroups }
    const figures = await measureStorm(run, cleanup, [])

    const { work, writes, isKilled, hasExited, leasesLost, lostWatches, missedEvents } = figures
    expect(Object.keys(work[0]!.errors)).toContainEqual(expect.stringContaining(REFUSAL))
    expect({ isKilled, hasExited }).toEqual({ isKilled: false, hasExited: false })
    const refusedWrites = writes.filter(({ error }) => error?.includes(REFUSAL)).length
    const watchErrors = [...new Set(lostWatches)]
    expect({ leasesLost, watchErrors, missedEvents, refusedWrites }).toEqual({
      leasesLost: 0,
      watchErrors: [],
      missedEvents: 0,
      refusedWrites: 0,
    })
  })
})
