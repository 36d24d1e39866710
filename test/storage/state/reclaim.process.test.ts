/** Reclaiming space in a real LevelDB. */

import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { expect, onTestFinished, test } from 'vitest'

import { REAL_FILES } from '../../../src/storage/files.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'
import { CompactedStore } from './compacted-store.ts'

/** Writes ten tables of 100 keys each. The first version of key 555 is a secret. */
async function filled(directory: string): Promise<CompactedStore> {
  const subject = await CompactedStore.open(directory, { ...REAL_FILES, revisionRangeBytes: 8192 })
  onTestFinished(() => subject.state.close())
  for (let i = 0; i < 1000; i++) {
    subject.put(`k${i}`, 500, i === 555 ? 'secret' : '.')
    if (i % 100 === 99) await subject.checkpoint()
  }
  return subject
}

function filesOf(directory: string, pattern: RegExp): string[] {
  return readdirSync(directory).filter((name) => pattern.test(name))
}

test('reclaiming rewrites only the table with the dead run, despite new writes', async () => {
  const directory = await temporaryDirectory()
  const subject = await filled(directory)
  const tables = filesOf(directory, /\.ldb$/)
  for (let i = 0; i < 1000; i++) if ((i > 110 && i < 190) || i % 100 === 55) subject.put(`k${i}`)
  await subject.compact()
  subject.put('new')
  await subject.reclaim('due')
  const left = filesOf(directory, /\.ldb$/)
  expect(tables.filter((name) => !left.includes(name))).toEqual([tables[1]])
  expect(await subject.exported()).toHaveLength(1001)
})

test.each([false, true])('a purge erases a kept value (after a restart: %s)', async (restarts) => {
  const directory = await temporaryDirectory()
  const subject = await filled(directory)
  const hasSecret = (): boolean =>
    filesOf(directory, /\.(ldb|log)$/).some((name) =>
      readFileSync(join(directory, name)).includes('secret'),
    )
  subject.put('k555')
  await subject.compact()
  if (restarts) await subject.restart()
  await subject.reclaim('due')
  expect(hasSecret()).toBe(true)
  await subject.reclaim('all')
  expect(hasSecret()).toBe(false)
})

test("LevelDB's info logs are emptied when they are large, and are no part of the size", async () => {
  const directory = await temporaryDirectory()
  const subject = await filled(directory)
  const logs = [join(directory, 'LOG'), join(directory, 'checkpoint', 'LOG')]
  for (const log of logs) {
    expect(statSync(log).size).toBeGreaterThan(0)
    appendFileSync(log, Buffer.alloc(2e6, 'line\n'))
  }
  expect(await subject.state.diskBytes()).toBeLessThan(1e6)
  await subject.checkpoint()
  for (const log of logs) expect(statSync(log).size).toBeLessThan(1e6)
})
