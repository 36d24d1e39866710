import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from './files.ts'
import { missingTool } from './tools.ts'

const FOLDER = '.github/workflows'

const missing = missingTool('actionlint', '--version')
test.skipIf(missing !== undefined)(`actionlint accepts the workflows${missing ?? ''}`, () => {
  const files = readdirSync(join(ROOT, FOLDER)).map((name) => join(FOLDER, name))
  const result = spawnSync('actionlint', files, { cwd: ROOT, encoding: 'utf8' })
  expect(result).toMatchObject({ status: 0, stdout: '' })
})
