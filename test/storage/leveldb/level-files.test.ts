/** findDamage names the damaged table, wherever it is among many. */

import { appendFile, readdir, readFile, rm, symlink, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { ClassicLevel } from 'classic-level'
import { expect, test } from 'vitest'

import { findDamage, newestLogFile } from '../../../src/storage/leveldb/level-files.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'

/** A closed database of several tables, of different lengths. */
async function manyTables(): Promise<{ readonly directory: string; readonly tables: string[] }> {
  const directory = await temporaryDirectory()
  const level = new ClassicLevel<string, string>(directory, {
    compression: false,
    maxFileSize: 1 << 20,
  })
  // Each compaction turns the new writes into tables that overlap no others.
  for (const [round, records] of [100, 2500, 10, 1400].entries()) {
    const keys = Array.from({ length: records }, (_, i) => `${round} ${String(i).padStart(6, '0')}`)
    await level.batch(keys.map((key) => ({ type: 'put', key, value: key.repeat(100) })))
    await (
      level as unknown as { compactRange(start: string, end: string): Promise<void> }
    ).compactRange(`${round}`, `${round}~`)
  }
  await level.close()
  const tables = (await readdir(directory)).filter((name) => name.endsWith('.ldb'))
  return { directory, tables: tables.toSorted() }
}

const DAMAGES: readonly (readonly [phrase: RegExp, damage: (path: string) => Promise<void>])[] = [
  [/^table \S+ is missing$/, (path) => rm(path)],
  [/^table \S+ has \d+ bytes instead of \d+$/, (path) => truncate(path, 1000)],
  [/^table \S+ has \d+ bytes instead of \d+$/, (path) => appendFile(path, 'x')],
  [/^table \S+ is damaged: the checksum of its block at \d+ does not match$/, flipMiddle],
]

async function flipMiddle(path: string): Promise<void> {
  const content = await readFile(path)
  const middle = Math.floor(content.length / 2)
  content[middle] = (content[middle] ?? 0) ^ 4
  await writeFile(path, content)
}

test('damage to any one of many tables is found, and the table is named', async () => {
  const { directory, tables } = await manyTables()
  expect(tables.length).toBe(4)
  expect(await findDamage(directory)).toBeUndefined()
  for (const table of tables) {
    const path = join(directory, table)
    const whole = await readFile(path)
    for (const [phrase, damage] of DAMAGES) {
      await damage(path)
      const found = await findDamage(directory)
      expect(found).toMatch(phrase)
      expect(found).toContain(table)
      await writeFile(path, whole)
    }
  }
  expect(await findDamage(directory)).toBeUndefined()
})

test('a table that the system refuses to open is an error, and not damage', async () => {
  const { directory, tables } = await manyTables()
  const path = join(directory, tables[1]!)
  await rm(path)
  await symlink(path, path)
  await expect(findDamage(directory)).rejects.toThrow('ELOOP')
})

test('the newest log file is the one with the highest number, however many digits it has', () => {
  const names = [
    'CURRENT',
    '999999.log',
    '1000000.log',
    '1000002.ldb',
    'LOG',
    'LOG.old',
    '000007.log',
  ]
  expect(newestLogFile(names)).toBe('1000000.log')
  expect(newestLogFile(['000007.log'])).toBe('000007.log')
  expect(newestLogFile(['CURRENT', 'LOG'])).toBeUndefined()
})
