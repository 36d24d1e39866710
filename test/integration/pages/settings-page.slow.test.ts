/** Runs docs/settings.md with each of its programs, and the clients that the page names. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, test } from 'vitest'
import { ROOT } from '../../docs/pages.ts'
import { buildPrograms, fetchLibrary, NEWEST_CLIENT } from '../../interop/go-modules.ts'
import { javaCommand, MAVEN } from '../../interop/jetcd.ts'
import { findGo } from '../../support/programs/go.ts'
import { isMissing, suiteName } from '../../support/programs/programs.ts'
import { findPython, pythonWith } from '../../support/programs/python.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { followSettingsPage } from './settings-page.ts'

const LIMIT_MS = 15 * 60_000
const [go, python] = [findGo(), findPython()]
const bed = new TestBed()
afterAll(() => bed.cleanUp())

test('a Node program follows a deployment and its rollback', () =>
  followSettingsPage(bed, 'js', (source, folder) => {
    mkdirSync(join(folder, 'node_modules'))
    symlinkSync(ROOT, join(folder, 'node_modules/quorate'))
    symlinkSync(join(ROOT, 'node_modules/zod'), join(folder, 'node_modules/zod'))
    writeFileSync(join(folder, 'shop.mjs'), source)
    return `${process.execPath} shop.mjs`
  }))

describe.skipIf(isMissing(go))(suiteName('a Go program', go), () => {
  test('follows a deployment and its rollback', { timeout: LIMIT_MS }, () =>
    followSettingsPage(bed, 'go', (source, folder) => {
      writeFileSync(join(folder, 'main.go'), source)
      fetchLibrary(folder, NEWEST_CLIENT, LIMIT_MS)
      buildPrograms(folder, LIMIT_MS)
      return 'bin/tutorial'
    }),
  )
})

describe.skipIf(isMissing(MAVEN))(suiteName('a Java program', MAVEN), () => {
  test('follows a deployment and its rollback', { timeout: LIMIT_MS }, async () => {
    const words = await javaCommand('Shop.java')
    await followSettingsPage(bed, 'java', (source, folder) => {
      writeFileSync(join(folder, 'Shop.java'), source)
      return words.map((word) => `'${word}'`).join(' ')
    })
  })
})

describe.skipIf(isMissing(python))(suiteName('a Python program', python), () => {
  test('follows a deployment and its rollback', { timeout: LIMIT_MS }, () =>
    followSettingsPage(bed, 'python', (source, folder) => {
      writeFileSync(join(folder, 'shop.py'), source)
      return `${pythonWith(folder, ['aetcd'], LIMIT_MS)} shop.py`
    }),
  )
})
