import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/storage/storage.ts'
import { lookAt } from './damaged-servers.ts'

async function directoryWith(file: string, text: string): Promise<string> {
  const directory = await temporaryDirectory()
  await mkdir(join(directory, 'member'))
  await writeFile(join(directory, 'member', file), text)
  return directory
}

test('an exit over a format number with a flipped bit counts as a refusal', async () => {
  expect(await lookAt(await directoryWith('format', 'quorate data 2\n'), '')).toEqual({
    outcome: 'refused',
    sentence: expect.stringContaining('belongs to another version'),
  })
})

test('an exit that does not name the damage counts as a finding', async () => {
  expect(await lookAt(await directoryWith('notes.txt', 'hello'), '')).toEqual({
    outcome: 'wrong',
    sentence: expect.stringContaining('does not belong to Quorate'),
  })
})
