/**
 * Data that came with a container image lies in a lower layer, whose directories cannot be renamed.
 */

import { execFile } from 'node:child_process'
import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, onTestFinished, test } from 'vitest'
import { openDataDirectory } from '../../src/storage/data-directory.ts'
import { makeMovable } from '../../src/storage/movable-directories.ts'
import {
  mustOpenLog,
  mustOpenState,
  recordedLogger,
  temporaryDirectory,
} from '../support/storage/storage.ts'

/** Like overlayfs, refuses to rename the existing directories but allows renaming their copies. */
async function renameOf(...lower: readonly string[]): Promise<typeof rename> {
  const inodes = await Promise.all(lower.map(async (path) => (await stat(path)).ino))
  return async (from, to) => {
    if (inodes.includes((await stat(from)).ino)) {
      throw Object.assign(new Error('EXDEV: cross-device link not permitted'), { code: 'EXDEV' })
    }
    await rename(from, to)
  }
}

async function folderWith(...names: readonly string[]): Promise<string> {
  const parent = await temporaryDirectory()
  for (const name of names) {
    await mkdir(join(parent, name, 'inner'), { recursive: true })
    await writeFile(join(parent, name, 'inner', 'file'), name)
  }
  return parent
}

describe('directories that the system does not rename', () => {
  test('each directory is replaced by its copy, and nothing else is left', async () => {
    const parent = await folderWith('state', 'state.old', 'log')
    const renameDirectory = await renameOf(join(parent, 'state'), join(parent, 'log'))
    await makeMovable(parent, 'state', renameDirectory)
    expect(await readdir(parent)).toEqual(['log', 'state', 'state.old'])
    expect(await readFile(join(parent, 'state', 'inner', 'file'), 'utf8')).toBe('state')
    await renameDirectory(join(parent, 'state'), join(parent, 'moved'))
    await expect(renameDirectory(join(parent, 'log'), join(parent, 'x'))).rejects.toThrow('EXDEV')
  })

  test('the next start completes a replacement that a crash interrupted', async () => {
    const parent = await folderWith('a', 'a.copying', 'b.copied', 'c', 'c.copied')
    await makeMovable(parent, '')
    expect(await readdir(parent)).toEqual(['a', 'b', 'c'])
    const texts = ['a', 'b', 'c'].map((name) =>
      readFile(join(parent, name, 'inner', 'file'), 'utf8'),
    )
    expect(await Promise.all(texts)).toEqual(['a', 'b.copied', 'c.copied'])
  })

  test('a missing directory is skipped', async () => {
    const parent = await temporaryDirectory()
    await makeMovable(join(parent, 'none'), '')
    await makeMovable(parent, '')
    expect(await readdir(parent)).toEqual([])
  })
})

test('data in a lower overlayfs layer opens with all its directories', async ({ skip }) => {
  const base = await temporaryDirectory()
  const [lower, upper, work, merged] = ['lower', 'upper', 'work', 'merged'].map((name) =>
    join(base, name),
  )
  if (!lower || !upper || !work || !merged) throw new Error('unreachable')
  for (const path of [lower, upper, work, merged]) await mkdir(path)
  expect(await openDataDirectory(join(lower, 'data'), recordedLogger())).toMatchObject({ ok: true })
  const run = promisify(execFile)
  const options = `lowerdir=${lower},upperdir=${upper},workdir=${work}`
  try {
    await run('mount', ['-t', 'overlay', '-o', options, 'overlay', merged])
  } catch (error) {
    return skip(`cannot mount an overlay: ${String(error)}`)
  }
  onTestFinished(async () => void (await run('umount', ['--lazy', merged])))
  const opened = await openDataDirectory(join(merged, 'data'), recordedLogger())
  if (!opened.ok) throw new Error(opened.message)
  const { log, state } = opened.directory
  await (await mustOpenLog(log)).store.close()
  await (await mustOpenState(state)).store.close()
  const [segment = ''] = (await readdir(log)).filter((name) => name.startsWith('segment-'))
  await rename(join(log, segment), join(log, `${segment}.old`))
  await rename(state, `${state}.old`)
})
