/** Tests on a real disk when the hard links to LevelDB's files are created and removed. */

import { AsyncLocalStorage } from 'node:async_hooks'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, stat, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { ClassicLevel } from 'classic-level'
import { afterEach, describe, expect, test, vi } from 'vitest'

import { openLevel } from '../../../src/storage/leveldb/level.ts'
import { TableLinks } from '../../../src/storage/leveldb/table-links.ts'
import { mustOpenLog, temporaryDirectory } from '../../support/storage/storage.ts'
import { until } from '../../support/until.ts'

const TABLE = '000012.ldb'

afterEach(() => {
  vi.unstubAllGlobals()
})

async function linksIn(directory: string): Promise<string[]> {
  return (await readdir(join(directory, 'links'))).sort()
}

describe('a table', () => {
  test('gets a link, which is removed after the table is deleted', async () => {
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

  test('loses its link at once if another table cannot be linked', async () => {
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

  test('stays usable on a file system without links', async () => {
    const directory = await temporaryDirectory()
    await writeFile(join(directory, TABLE), '')
    await writeFile(join(directory, 'links'), 'not a directory')
    const links = await TableLinks.open(directory)
    await links.close()
    expect((await stat(join(directory, TABLE))).nlink).toBe(1)
  })
})

/**
 * Opens the links with polls that the test runs by hand. `look` runs one, and returns its delay.
 */
async function openWithManualPolls(directory: string) {
  // Keeps only the timers of these links. Earlier test files of this process may still set others.
  const own = new AsyncLocalStorage<true>()
  const polls: { poll: () => void; ms: number }[] = []
  const real = setTimeout
  vi.stubGlobal('setTimeout', (poll: () => void, ms: number, ...args: []) => {
    if (own.getStore() === undefined) return real(poll, ms, ...args)
    polls.push({ poll, ms })
    return real(() => undefined)
  })
  const look = async (): Promise<number> => {
    const { poll, ms } = await until('a poll is due', () => polls.shift())
    own.run(true, poll)
    return ms
  }
  const links = await own.run(true, () => TableLinks.open(directory))
  return { links, own, polls, look }
}

test('a folder with many tables is polled less often, until tables are merged', async () => {
  const directory = await temporaryDirectory()
  const addTable = (number: number): Promise<void> =>
    writeFile(join(directory, `${number}.ldb`), '')
  await Promise.all(Array.from({ length: 300 }, (_, number) => addTable(number)))
  const { links, polls, look } = await openWithManualPolls(directory)
  const nextDelay = async (): Promise<number> => {
    await look()
    return (await until('a poll is due', () => polls[0])).ms
  }
  expect(await nextDelay()).toBe(200)
  await addTable(300)
  expect(await nextDelay()).toBe(301)
  await unlink(join(directory, '0.ldb'))
  expect(await nextDelay()).toBe(100)
  await links.close()
})

test('an idle database is not polled until the next write', async () => {
  const directory = await temporaryDirectory()
  const { links, own, polls, look } = await openWithManualPolls(directory)
  for (const ms of [100, 200, 400, 800, 1600]) expect(await look()).toBe(ms)
  // Gives the last poll time to schedule another one.
  for (let i = 0; i < 20; i++) await readdir(directory)
  expect(polls).toEqual([])
  own.run(true, () => links.onWrite())
  await writeFile(join(directory, TABLE), '')
  await look()
  await expect.poll(() => linksIn(directory)).toEqual([TABLE])
  await links.close()
})

test('opening a database removes the links of a killed process', async () => {
  const directory = join(await temporaryDirectory(), 'log')
  const first = await mustOpenLog(directory)
  await first.store.close()
  await mkdir(join(directory, 'links'))
  for (const name of ['000003.log', '000099.ldb']) {
    await writeFile(join(directory, 'links', name), 'of another file')
  }
  const { store } = await mustOpenLog(directory)
  // The open database's files eventually get new links.
  const contents = (await linksIn(directory)).map((name) =>
    readFile(join(directory, 'links', name), 'utf8'),
  )
  expect(await Promise.all(contents)).not.toContain('of another file')
  await store.close()
})

test('a reopened database keeps all its data and leaves no links', async () => {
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
