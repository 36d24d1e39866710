/** The chart's users job, run in a shell against one member. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { runInProcess } from '../cli/in-process.ts'
import { installQuorate } from '../docs/quorate-command.ts'
import { PATIENT_FLAGS } from '../support/patience.ts'
import { Child } from '../support/processes/child-process.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { EVERYTHING, ODD_PREFIX, PASSWORDS } from './chart-values.ts'
import { expand, only, render, variablesOf } from './manifests.ts'

const HELM = findProgram('helm')
const bed = new TestBed()
afterAll(() => bed.cleanUp())

test.skipIf(isMissing(HELM))(
  suiteName('the users job sets up logins, and can be repeated', HELM),
  async () => {
    const { endpoint } = await bed.startQuorate({ args: ['--bcrypt-cost=4'] })
    const folder = installQuorate(bed.temporaryDirectory())
    for (const [name, password] of Object.entries(PASSWORDS))
      writeFileSync(join(folder, name), password)
    const [job] = only(render({ auth: EVERYTHING.auth }), 'Job').spec.template.spec.containers
    const variables = variablesOf(job, 'users', { passwords: PASSWORDS })
    const script = expand(job.args![0]!, variables).replace(job.volumeMounts![0]!.mountPath, folder)
    const env = {
      ...variables,
      ETCDCTL_ENDPOINTS: endpoint,
      PATH: `${folder}:${process.env['PATH']}`,
    }
    for (const result of ['Made 9 changes.', 'Nothing to change.']) {
      const shell = bed.track(new Child('sh', ['-ec', script], { env }))
      expect((await shell.waitForExit()).code, shell.output).toBe(0)
      expect(shell.output).toContain(result)
    }
    const flags = [`--endpoints=${endpoint}`, `--user=app:${PASSWORDS.app}`, ...PATIENT_FLAGS]
    const put = async (key: string) => (await runInProcess(['put', ...flags, '--', key, 'v'])).code
    expect([await put(`${ODD_PREFIX}color`), await put('/version')]).toEqual([0, 1])
  },
)
