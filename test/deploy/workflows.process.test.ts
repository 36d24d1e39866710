import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { ROOT } from './files.ts'

const FOLDER = '.github/workflows'

const ACTIONLINT = findProgram('actionlint')
test.skipIf(isMissing(ACTIONLINT))(
  suiteName('actionlint accepts the workflows', ACTIONLINT),
  () => {
    const files = readdirSync(join(ROOT, FOLDER)).map((name) => join(FOLDER, name))
    const result = spawnSync('actionlint', files, { cwd: ROOT, encoding: 'utf8' })
    expect(result).toMatchObject({ status: 0, stdout: '' })
  },
)

test.each([
  [{ version: '1.2.3' }, 0, ''],
  [{ version: '1.2.3', private: true }, 1, 'is still private'],
  [{ version: '1.2.4' }, 1, 'has version 1.2.4'],
])(
  'the release of v1.2.3 checks the package %j, and exits with %i',
  async (manifest, status, text) => {
    const cwd = await temporaryDirectory()
    writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest))
    const { jobs } = parse(readFileSync(join(ROOT, FOLDER, 'release.yml'), 'utf8'))
    const env = { ...process.env, GITHUB_REF_NAME: 'v1.2.3' }
    const result = spawnSync('bash', ['-ec', jobs.package.steps.at(-1).run], {
      cwd,
      env,
      encoding: 'utf8',
    })
    expect(result).toMatchObject({ status, stdout: expect.stringContaining(text) })
  },
)
