/** `get` and `history` read a backup as they would have read its cluster. */

import { expect, test } from 'vitest'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { until } from '../support/until.ts'
import { quorate, Recording, startSource, type Source } from './recording.ts'

async function write(source: Source): Promise<number> {
  for (const pair of ['k/b=1', 'k/a=3', 'other=0', 'k/c=2', 'k/b=4', 'k/d=5']) {
    await source.put(...(pair.split('=') as [string, string]))
  }
  await source.client.ok('KV.DeleteRange', { key: Buffer.from('k/d') })
  return 8
}

test("get and history print the cluster's own answers from the backup that it keeps", async () => {
  const folder = await temporaryDirectory()
  const source = await startSource({ backupTo: folder })
  const inBackup = (...words: string[]) => quorate(...words, '--from', folder)
  await until('the first snapshot', async () => (await inBackup('get', 'k')).code === 0)
  await write(source)
  await until('the deletion', async () =>
    (await inBackup('history', 'k/d')).stdout.includes('deleted'),
  )
  for (const line of [
    'get k/a',
    'get k/ --prefix --rev 7 --keys-only',
    'get k/ --prefix --sort-by VALUE --order DESCEND --limit 2',
    'get k/ --prefix --sort-by CREATE --min-mod-rev 4 --print-value-only',
    'get k/b --from-key --count-only',
    'history k/ --prefix',
    'history k/ --prefix --limit 2 --since 1h -w json',
  ]) {
    const words = line.split(' ')
    const { stdout } = await quorate(...words, '--endpoints', source.endpoints.join())
    expect(stdout).not.toBe('')
    expect({ line, ...(await inBackup(...words)) }).toMatchObject({ line, code: 0, stdout })
  }
})

test('get and revert refuse a time after the end of a backup, but "now" means its end', async () => {
  const [source, folder] = [await startSource(), await temporaryDirectory()]
  const recording = await Recording.start(source, folder)
  await recording.stored(await source.put('k', 'saved'))
  await recording.stop()
  await source.put('k', 'unsaved')
  const timeMs = Date.now() + 1
  await until('a later time', () => Date.now() > timeMs)
  const revert = ['revert', '--yes', '--endpoints', source.endpoints.join()]
  for (const command of [['get'], revert]) {
    const at = new Date(timeMs).toISOString()
    expect(await quorate(...command, 'k', '--from', folder, '--at', at)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/later writes may be missing; .* --rev 2\n/),
    })
  }
  expect(await source.contents()).toEqual(['k=unsaved'])
  expect(await quorate(...revert, 'k', '--from', folder, '--at', 'now')).toMatchObject({ code: 0 })
  expect(await source.contents()).toEqual(['k=saved'])
})

test('history shows upper bounds for the times that a separate backup has recorded', async () => {
  const [source, folder] = [await startSource(), await temporaryDirectory()]
  await source.put('k/b', '0')
  const recording = await Recording.start(source, folder)
  await recording.stored((await write(source)) + 1)
  const { stdout } = await quorate('history', 'k/b', '--from', folder)
  expect(stdout.replaceAll(/before \S+ \S+/g, 'before').replaceAll(/ +/g, ' ')).toBe(
    'TIME REVISION USER KEY CHANGE\nbefore 7 unknown k/b 1 → 4\n' +
      'before 3 unknown k/b 0 → 1\nbefore 2 unknown k/b created 0\n',
  )
  expect(await quorate('get', 'k', '--history', '1')).toMatchObject({
    code: 2,
    stderr: 'Error: --history needs --from\n',
  })
})
