import { readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { expect, onTestFinished, test } from 'vitest'
import { LostFiles } from '../../src/storage/lost-files.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'

async function openDatabases() {
  const folder = await temporaryDirectory()
  const paths = { log: join(folder, 'linked'), state: join(folder, 'state') }
  const segmentFolders = [join(paths.log, 'segment-000001')]
  const databases: ClassicLevel[] = []
  for (const path of [paths.log, ...segmentFolders, paths.state, join(paths.state, 'checkpoint')]) {
    const db = new ClassicLevel(path)
    onTestFinished(() => db.close())
    await db.put('key', 'value')
    await db.compactRange('a', 'z')
    databases.push(db)
  }
  symlinkSync(paths.log, join(folder, 'log'))
  for (const name of ['format', 'log-pairing', 'log/pairing']) writeFileSync(join(folder, name), '')
  return { folder, databases, files: new LostFiles(paths, { segmentFolders }) }
}

test.each([
  ['', /^format$/],
  ['', /^log$/],
  ['', /^log-pairing$/],
  ['linked', /^pairing$/],
  ['linked', /\.log$/],
  ['linked', /^segment-/],
  ['linked/segment-000001', /\.log$/],
  ['state', /^checkpoint$/],
  ['state', /\.ldb$/],
  ['state', /^CURRENT$/],
  ['state', /^MANIFEST/],
])(
  'in "%s", a file like %s counts as lost from the second search until it is back',
  async (place, pattern) => {
    const { folder, files } = await openDatabases()
    expect(await files.search()).toEqual([])
    const name = readdirSync(join(folder, place)).find((one) => pattern.test(one))!
    const [path, away] = [join(folder, place, name), join(folder, 'away')]
    renameSync(path, away)
    expect(await files.search()).toEqual([])
    expect(await files.search()).toEqual([path.replace(/(?<=MANIFEST)-\d+$/, '')])
    renameSync(away, path)
    expect(await files.search()).toEqual([])
  },
)

test('a lost folder of the state counts together with its checkpoint', async () => {
  const { folder, files } = await openDatabases()
  renameSync(join(folder, 'state'), join(folder, 'away'))
  expect(await files.confirm()).toEqual([join(folder, 'state'), join(folder, 'state/checkpoint')])
})

test('the files that LevelDB itself replaces are not lost', async () => {
  const { databases, files } = await openDatabases()
  for (let round = 0; round < 5; round++) {
    const rewrites = databases.map(async (db) => {
      await db.put('key', String(round))
      await db.compactRange('a', 'z')
    })
    expect(await files.search()).toEqual([])
    await Promise.all(rewrites)
  }
})

test('a manifest that cannot be read proves no loss', async () => {
  const { folder, files } = await openDatabases()
  writeFileSync(join(folder, 'state', 'CURRENT'), 'MANIFEST-unreadable\n')
  await expect(files.confirm()).rejects.toThrow('cannot read the manifest')
})
