import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unpack } from '../../fixtures/data.ts'
import { isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'

const RELEASE = findRelease('0.7.0')
const FIXTURES = join(import.meta.dirname, '../../fixtures/encryption')

test.skipIf(isMissing(RELEASE))(
  suiteName('release 0.7.0 refuses an encrypted backup, and takes no older state', RELEASE),
  async () => {
    builtRelease('0.7.0')
    const folder = unpack('encrypted-backup', await temporaryDirectory(), FIXTURES)
    const words = [programOf(RELEASE).path, 'restore', join(folder, 'backups'), '--dry-run']
    const { status, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' })
    expect([status, stderr]).toEqual([1, expect.stringMatching('cannot restore .* is damaged')])
  },
)
