/** Measures how long planned chores under systemd stop writes. It needs an idle machine. */

import { expect, onTestFinished, test } from 'vitest'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { findRelease, LAST_RELEASE } from '../support/programs/releases.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { BUILD_TIMEOUT_MS } from '../support/programs/cached-folder.ts'
import { buildPackage, oldPackage } from './machines/packages.ts'
import { ProductionCluster } from './machines/production-cluster.ts'
import { Site, SITE_NEEDS } from './machines/site.ts'

const PAUSE_MAX_MS = 2000
const NEEDS = [...SITE_NEEDS, findRelease()]
const ROLL_BACK = `sudo apt install --reinstall --allow-downgrades /mnt/shared/old/*.deb
  sudo systemctl start quorate`

test.skipIf(isMissing(...NEEDS))(
  suiteName('an upgrade, a restart and a rollback each pause writes for under 2 s', ...NEEDS),
  { timeout: 2 * BUILD_TIMEOUT_MS },
  async () => {
    const folders = { new: await temporaryDirectory(), old: await oldPackage(LAST_RELEASE) }
    await buildPackage(folders.new)
    const site = await Site.open(folders)
    onTestFinished(() => site.close())
    const cluster = await ProductionCluster.setUp(site, 'old')
    const inTurn = (script: string) => async () => {
      for (const machine of cluster.machines) await machine.run(script)
    }
    const chores = {
      upgrade: () => cluster.upgrade(),
      restart: inTurn('sudo systemctl restart quorate'),
      rollback: inTurn(ROLL_BACK),
    }
    for (const [name, chore] of Object.entries(chores)) {
      const pauseMs = Math.round(await cluster.longestPauseMs(chore))
      console.info(`${name}: the longest pause between writes was ${pauseMs} ms`)
      expect.soft(pauseMs, name).toBeLessThan(PAUSE_MAX_MS)
    }
  },
)
