/** The leader's report of its backup, between the turns of the job that keeps it. */

import { Registry } from 'prom-client'
import { expect, test } from 'vitest'
import {
  BackupReport_Restorability as Restorability,
  type BackupReport,
} from '../../../src/codec/quoratepb.ts'
import { backupJobs, type MemberJobParts } from '../../../src/recovery/jobs/backup-jobs.ts'

/** Starts the job on a member that always leads, and whose thread finds the backup restorable. */
async function restorableBackup() {
  let report!: () => BackupReport
  let crash!: (error: Error) => void
  const calls = {
    lead: () => new Promise((_resolve, reject) => (crash = reject)),
    stopLeading: async () => crash(new Error('stopped')),
    leaderStatus: async () => ({ verdict: { kind: 'restorable' } }),
  }
  const [job] = backupJobs({
    server: {
      isLeading: true,
      view: {
        applier: { repositories: { list: [] } },
        onCommit: () => undefined,
        wallMs: () => 0,
        clock: { nowMs: () => 0 },
      },
      metrics: { registry: new Registry() },
      reportBackupWith: (given: typeof report) => (report = given),
    },
    settings: { location: 'place' },
    logger: { warn: () => undefined },
    start: () => ({ calls, ended: new Promise(() => undefined) }),
  } as unknown as MemberJobParts)
  const turn = new AbortController()
  const running = job!.run(turn.signal, () => undefined)
  await expect.poll(() => report().restorability).toBe(Restorability.RESTORABLE)
  return { report, turn, running, crash }
}

test("a member that leads again does not repeat its former turn's verdict", async () => {
  const { report, turn, running } = await restorableBackup()
  turn.abort()
  expect(report().restorability).toBe(Restorability.UNKNOWN)
  await running
})

test('a backup whose thread has crashed is not reported as restorable', async () => {
  const { report, running, crash } = await restorableBackup()
  crash(new Error('crashed'))
  await expect(running).rejects.toThrow('crashed')
  expect(report().restorability).toBe(Restorability.UNKNOWN)
})
