/** Second names for the files of LevelDB, on a real disk: when they come, and when they go. */

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, stat, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { ClassicLevel } from 'classic-level'
import { afterEach, describe, expect, test, vi } from 'vitest'

import { openLevel } from '../../../src/storage/leveldb/level.ts'
import { TableLinks } from '../../../src/storage/leveldb/table-links.ts'
import { mustOpenLog, temporaryDirectory } from '../../support/storage.ts'

const TABLE = '000012.ldb'

afterEach(() => {
  vi.useRealTimers()
})

async function linksIn(directory: string): Promise<string[]> {
  return (await readdir(join(directory, 'links'))).sort()
}

describe('a table', () => {
  test('gets a second name, which goes when the first is gone', async () => {
    const directory = await temporaryDirectory()
    for (const name of [TABLE, '000013.log', 'CURRENT', 'MANIFEST-000011']) {
      await writeFile(join(directory, name), name)
    }
    const links = await TableLinks.open(directory)
    await expect.poll(() => linksIn(directory)).toEqual([TABLE, '000013.log'])
    expect((await stat(join(directory, TABLE))).nlink).toBe(2)
    await unlink(join(directory, TABLE))
    await expect.poll(() => linksIn(directory)).toEqual(['000013.log'])
    await links.close()
    expect((await stat(join(directory, '000013.log'))).nlink).toBe(1)
    expect(existsSync(join(directory, 'links'))).toBe(false)
  })

  test('loses it at once when another cannot have one', async () => {
    const directory = await temporaryDirectory()
    await writeFile(join(directory, TABLE), '')
    const links = await TableLinks.open(directory)
    await expect.poll(() => linksIn(directory)).toEqual([TABLE])
    await writeFile(join(directory, 'links', '000020.ldb'), 'in the way')
    await writeFile(join(directory, '000020.ldb'), '')
    await expect.poll(() => existsSync(join(directory, 'links'))).toBe(false)
    expect((await stat(join(directory, TABLE))).nlink).toBe(1)
    await links.close()
  })

  test('keeps its one name where there can be no links', async () => {
    const directory = await temporaryDirectory()
    await writeFile(join(directory, TABLE), '')
    await writeFile(join(directory, 'links'), 'not a directory')
    const links = await TableLinks.open(directory)
    await links.close()
    expect((await stat(join(directory, TABLE))).nlink).toBe(1)
  })
})

test('at rest nobody looks at a database before it is written to', async () => {
  const directory = await temporaryDirectory()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const links = await TableLinks.open(directory)
  const look = async (): Promise<void> => {
    await expect.poll(() => vi.getTimerCount()).toBe(1)
    vi.advanceTimersToNextTimer()
  }
  for (const _ of [100, 200, 400, 800, 1600]) await look()
  // A look that was to follow would be planned by the time that others have read the folder.
  for (let i = 0; i < 20; i++) await readdir(directory)
  expect(vi.getTimerCount()).toBe(0)
  links.onWrite()
  await writeFile(join(directory, TABLE), '')
  await look()
  await expect.poll(() => linksIn(directory)).toEqual([TABLE])
  vi.useRealTimers()
  await links.close()
})

test('what a killed process left is gone when the database is open', async () => {
  const directory = join(await temporaryDirectory(), 'log')
  const first = await mustOpenLog(directory)
  await first.store.close()
  await mkdir(join(directory, 'links'))
  for (const name of ['000003.log', '000099.ldb']) {
    await writeFile(join(directory, 'links', name), 'of another file')
  }
  const { store } = await mustOpenLog(directory)
  // The files of the open database get their own second names, sooner or later.
  const contents = (await linksIn(directory)).map((name) =>
    readFile(join(directory, 'links', name), 'utf8'),
  )
  expect(await Promise.all(contents)).not.toContain('of another file')
  await store.close()
})

test('a database that is used and opened again keeps all, and leaves no links', async () => {
  const directory = join(await temporaryDirectory(), 'state')
  const options = {
    writeBufferSize: 64 * 1024,
    cacheSize: 64 * 1024,
    maxFileSize: 64 * 1024,
    maxOpenFiles: 100,
  }
  const opened = await openLevel(directory, options)
  if (!opened.ok) throw new Error(opened.message)
  const { db } = opened
  for (let i = 0; i < 400; i++) {
    await db.put(Buffer.from(`key ${i % 100}`), Buffer.alloc(10_000, i % 256))
  }
  await expect.poll(async () => (await linksIn(directory)).length).toBeGreaterThan(1)
  await db.close()
  expect(await readdir(directory)).not.toContain('links')
  const level = new ClassicLevel<Buffer, Buffer>(directory, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
  })
  await level.open()
  const found = await level.values().all()
  expect(found).toHaveLength(100)
  expect(found.every((value) => value.length === 10_000)).toBe(true)
  await level.close()
})
