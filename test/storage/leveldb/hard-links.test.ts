import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

import { linkVersion } from '../../../src/storage/leveldb/hard-links.ts'
import { fileName, type Version } from '../../../src/storage/leveldb/level-manifest.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'

function versionOf(numbers: readonly number[]): Version {
  const keys = { size: 0, smallest: Buffer.of(), largest: Buffer.of() }
  const tables = new Map(numbers.map((number) => [number, { number, ...keys }]))
  return { tables, logNumber: 0, nextNumber: 0, lastSequence: 0 }
}

test('linking a version reports a deleted table, and a second attempt adds only the new ones', async () => {
  const directory = await temporaryDirectory()
  const folder = join(directory, 'kept')
  mkdirSync(folder)
  const numbers = Array.from({ length: 40 }, (_, number) => number)
  for (const number of [...numbers, 51]) writeFileSync(join(directory, fileName(number, 'ldb')), '')
  const linked = new Set<number>()
  expect(await linkVersion(directory, folder, versionOf([...numbers, 50]), linked)).toBe(false)
  expect(await linkVersion(directory, folder, versionOf([...numbers, 51]), linked)).toBe(true)
  expect(readdirSync(folder)).toHaveLength(41)
})
