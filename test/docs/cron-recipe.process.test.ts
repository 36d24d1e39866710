/** Runs the manual's recipe for cron as three machines with different clocks would. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import { Child } from '../support/processes/child-process.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { installQuorate } from './quorate-command.ts'
import { commandsIn } from './shell.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

test('the recipe for cron runs a short job once, although it is started again', async () => {
  const [recipe = ''] = commandsIn('docs/commands.md', 'Locks')
  const cwd = installQuorate(bed.temporaryDirectory())
  writeFileSync(join(cwd, 'report.sh'), '#!/bin/sh\necho ran >>log\n', { mode: 0o700 })
  const env = {
    ...PATIENT_TIMEOUTS,
    PATH: `${cwd}:${process.env['PATH']}`,
    ETCDCTL_ENDPOINTS: (await bed.startQuorate()).endpoint,
  }
  for (const code of [0, 75, 75]) {
    const start = bed.track(new Child('sh', ['-c', recipe], { cwd, env }))
    expect((await start.waitForExit()).code, start.output).toBe(code)
  }
  expect(readFileSync(join(cwd, 'log'), 'utf8')).toBe('ran\n')
})
