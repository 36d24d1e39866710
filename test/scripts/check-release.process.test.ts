/** Runs `check:release` with a stand-in for npm, in which only the fuzzer fails. */

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ROOT } from '../docs/pages.ts'
import { AS_ROOT, isMissing, suiteName } from '../support/programs/programs.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'

async function check(...names: string[]) {
  const PATH = await temporaryDirectory()
  writeFileSync(join(PATH, 'npm'), '#!/bin/sh\n[ "$2" != fuzz ]\n', { mode: 0o755 })
  const args = [join(ROOT, 'scripts/check-release.mjs'), ...names]
  return spawnSync(process.execPath, args, { env: { PATH }, encoding: 'utf8' })
}

describe.skipIf(isMissing(AS_ROOT))(suiteName('the checks before a release', AS_ROOT), () => {
  test('continue after a failure, and exit with 1', async () => {
    const stdout = expect.stringMatching(/^fuzz +FAILED[^]*^chaos-4 +passed/m)
    expect(await check()).toMatchObject({ status: 1, stdout })
  })

  test('name those that were not run', async () => {
    const stdout = expect.stringMatching(/^fuzz +not run[^]*^tla +passed/m)
    expect(await check('tla')).toMatchObject({ status: 0, stdout })
  })

  test('refuse an unknown name', async () => {
    const stderr = expect.stringContaining('there is no check "tlc"')
    expect(await check('tlc')).toMatchObject({ status: 1, stderr })
  })
})
