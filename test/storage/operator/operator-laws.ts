/**
 * A stopped member of each layout goes through random steps that operators take. Every start then
 * serves exactly the data that the operator means, or refuses with advice and changes nothing. It
 * writes only to the folders that its flags name. machine.ts checks these laws.
 */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  serverCommand,
  suiteName,
} from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { AS_NOBODY, Machine, restoreWithEtcd, run, type Site } from './machine.ts'
import { Operator, steps, type Restore } from './steps.ts'

const [etcd, etcdctl, release] = [findEtcd(), findEtcdctl(), findRelease()]
const SNAPSHOTS = 2

let bed: TestBed
let source: RunningServer
const snapshots: { readonly file: string; readonly keys: string[] }[] = []
let restoreCount = 0

/** Alternates between the snapshots, so that two restores in a row differ only in their keys. */
const restore: Restore = (by, dataDir, walDir) => {
  const { file, keys } = snapshots[restoreCount++ % SNAPSHOTS]!
  const flags = ['--data-dir', dataDir, ...(walDir === undefined ? [] : ['--wal-dir', walDir])]
  if (by === 'etcd') restoreWithEtcd(programOf(etcdctl), file, ...flags)
  else run(...serverCommand(), 'snapshot', 'restore', file, ...flags)
  return keys
}

type Layout = (machine: Machine, site: Site) => Promise<Site>

const LAYOUTS: Readonly<Record<string, Layout>> = {
  new: (machine, site) => machine.start(site),
  'of the last release': (machine, site) => {
    const command = [process.execPath, join(builtRelease(), 'dist', 'server', 'index.js')]
    return machine.start(site, { command })
  },
  'taken over from etcd': async (machine, site) =>
    machine.start(await machine.start(site, { command: [programOf(etcd).path], isKilled: true })),
  'restored by Quorate': async (_machine, site) => {
    return { ...site, keys: restore('quorate', site.dataDir, site.walDir), logDir: site.walDir }
  },
  'restored by etcdutl': (machine, site) =>
    machine.start({ ...site, keys: restore('etcd', site.dataDir, site.walDir) }),
  'of a standby': async (_machine, site) => {
    const flags = site.walDir === undefined ? [] : ['--wal-dir', site.walDir]
    run(
      ...serverCommand(),
      'standby',
      '--from',
      source.clientUrl,
      '--create',
      site.dataDir,
      ...flags,
    )
    return { ...site, keys: snapshots.at(-1)!.keys, logDir: site.walDir, isStandby: true }
  },
}

const WAL_DIRS = ['no', 'an inside', 'an outside']
const CASES = Object.keys(LAYOUTS).flatMap((layout) =>
  WAL_DIRS.map((walDir) => ({ layout, walDir })),
)

/** Has each layout once, and each kind of --wal-dir twice. */
export const SAMPLED_CASES = Object.keys(LAYOUTS).map(
  (_, index) => CASES[index * WAL_DIRS.length + (index % WAL_DIRS.length)]!,
)
export const OTHER_CASES = CASES.filter((one) => !SAMPLED_CASES.includes(one))

export function testOperatorLaws(cases: typeof CASES): void {
  const needs = [etcd, etcdctl, release]
  describe.skipIf(isMissing(...needs))(
    suiteName('a data directory under an operator', ...needs),
    () => {
      afterAll(() => bed.cleanUp())
      beforeAll(async () => {
        bed = new TestBed()
        builtRelease()
        source = await bed.startQuorate()
        const client = new GrpcClient(source.endpoint)
        for (let i = 0; i < SNAPSHOTS; i++) {
          await client.ok('KV.Put', { key: Buffer.from(`saved-${i}`) })
          const file = join(bed.temporaryDirectory(), 'snapshot.db')
          run(...serverCommand(), '--endpoints', source.endpoint, 'snapshot', 'save', file)
          snapshots.push({ file, keys: [...(snapshots.at(-1)?.keys ?? []), `saved-${i}`] })
        }
        client.close()
      })

      it.for(cases)('obeys the laws: $layout, with $walDir --wal-dir', async (one) => {
        const plans = fc.array(fc.tuple(steps(isPrivileged()), fc.boolean()), {
          minLength: 3,
          maxLength: 3,
        })
        const property = fc.asyncProperty(plans, async (plan) => {
          const machine = new Machine(bed)
          const operator = new Operator(machine, restore)
          const dataDir = machine.newPath('data')
          const places = { 'an inside': join(dataDir, 'wal'), 'an outside': machine.newPath('wal') }
          const walDir = (places as Record<string, string>)[one.walDir]
          let site = await LAYOUTS[one.layout]!(machine, { dataDir, walDir, keys: [] })
          for (const [step, isKilled] of plan) {
            operator.isKilled = isKilled
            site = await operator.take(step, site)
          }
          for (const old of machine.old)
            await (old.mayRefuse ? machine.tryStart(old) : machine.start(old))
          await machine.start(site)
          run('rm', '-rf', machine.folder)
        })
        const seed = TEST_SEED + CASES.indexOf(one)
        await fc.assert(property, {
          seed,
          numRuns: TEST_FACTOR,
          endOnFailure: true,
          plugins: [fc.unbiased()],
        })
      })
    },
  )
}

/** Whether this process can mount a folder, and run a program as another user. */
function isPrivileged(): boolean {
  const folder = bed.temporaryDirectory()
  if (spawnSync('mount', ['--bind', folder, folder]).status !== 0) return false
  run('umount', folder)
  return spawnSync('env', [...AS_NOBODY, 'true']).status === 0
}
