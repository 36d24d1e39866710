import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { chmod, mkdir, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { describe, expect, onTestFinished, test, vi } from 'vitest'

import { openDataDirectory } from '../../src/storage/data-directory.ts'
import type { OpenedDataDirectory } from '../../src/storage/data-directory.ts'
import { openRaftLogStore } from '../../src/storage/log/raft-log-store.ts'
import {
  mustOpenLog,
  mustOpenState,
  quietOptions,
  recordedLogger,
  temporaryDirectory,
} from '../support/storage/storage.ts'
import { mountTmpfs } from '../support/storage/tmpfs.ts'

function open(path: string): Promise<OpenedDataDirectory> {
  return openDataDirectory(path, recordedLogger())
}

async function created(): Promise<string> {
  const path = join(await temporaryDirectory(), 'deep', 'data')
  expect(await open(path)).toMatchObject({ ok: true, directory: { isNew: true } })
  return path
}

async function addEtcdFiles(path: string): Promise<void> {
  await rm(join(path, 'member', 'snap'), { recursive: true, force: true })
  for (const name of ['snap', 'wal']) await mkdir(join(path, 'member', name), { recursive: true })
  await writeFile(join(path, 'member', 'snap', 'db'), '')
}

describe('the data directory', () => {
  test('a new directory has owner-only access, and reopens with both stores', async () => {
    const path = await created()
    expect((await stat(path)).mode & 0o777).toBe(0o700)
    expect((await stat(join(path, 'member'))).mode & 0o777).toBe(0o700)
    expect(await readdir(path)).toEqual(['member'])
    const again = await open(path)
    if (!again.ok) throw new Error(again.message)
    expect(again.directory.isNew).toBe(false)
    await (await mustOpenLog(again.directory.log)).store.close()
    await (await mustOpenState(again.directory.state)).store.close()
  })

  test('a directory that a crash left unfinished is rebuilt', async () => {
    const path = await temporaryDirectory()
    await mkdir(join(path, 'member.tmp', 'log'), { recursive: true })
    await writeFile(join(path, 'member.tmp', 'log', 'CURRENT'), 'MANIFEST-000001\n')
    expect(await open(path)).toMatchObject({ ok: true, directory: { isNew: true } })
    expect(await readdir(path)).toEqual(['member'])
  })

  test('a directory is reported as in use while another process creates it', async () => {
    const path = await temporaryDirectory()
    const log = join(path, 'member.tmp', 'log')
    await (await mustOpenLog(log)).store.close()
    await holdInAnotherProcess(log)
    expect(await open(path)).toMatchObject({ ok: false, error: 'in-use' })
  })

  test('a directory that belongs to etcd is rejected', async () => {
    const path = await temporaryDirectory()
    await addEtcdFiles(path)
    expect(await open(path)).toEqual({
      ok: false,
      error: 'foreign',
      message: `data directory ${path} does not belong to Quorate: it is the data directory of an etcd server`,
    })
  })

  test('the error names the folders to move if etcd was also started in the directory', async () => {
    const path = await created()
    await addEtcdFiles(path)
    const refused = await open(path)
    expect(refused).toMatchObject({ ok: false, error: 'foreign' })
    expect(refused.ok ? '' : refused.message).toContain(
      "move member/snap and member/wal, which are etcd's, to another folder",
    )
    await rm(join(path, 'member', 'wal'), { recursive: true })
    await rm(join(path, 'member', 'snap'), { recursive: true })
    expect(await open(path)).toMatchObject({ ok: true, directory: { isNew: false } })
  })

  test('unrelated files are left alone', async () => {
    const path = await temporaryDirectory()
    await mkdir(join(path, 'lost+found'))
    await writeFile(join(path, '.gitkeep'), '')
    const logger = recordedLogger()
    expect(await openDataDirectory(path, logger)).toMatchObject({ ok: true })
    expect(logger.warnings).toEqual(['data directory holds other files'])
    expect(await readdir(path)).toEqual(['.gitkeep', 'lost+found', 'member'])
  })

  test('a member folder that belongs to another program is rejected', async () => {
    const path = await temporaryDirectory()
    await mkdir(join(path, 'member', 'photos'), { recursive: true })
    expect(await open(path)).toMatchObject({ ok: false, error: 'foreign' })
  })

  test('a directory is not created inside another data directory', async () => {
    const path = await created()
    const inside = join(path, 'member')
    expect(await open(inside)).toEqual({
      ok: false,
      error: 'foreign',
      message: `data directory ${inside} is inside another data directory: use its parent folder`,
    })
  })

  test('a directory of another version is not reported as damaged', async () => {
    const path = join(await temporaryDirectory(), 'data')
    await open(path)
    await writeFile(join(path, 'member', 'format'), 'quorate data 1\n')
    expect(await open(path)).toEqual({
      ok: false,
      error: 'foreign',
      message: `data directory ${path} belongs to another version: its format is "quorate data 1"`,
    })
  })

  test.each(['log', 'state', 'format'])(
    'a directory without member/%s is corrupt',
    async (name) => {
      const path = await created()
      await rm(join(path, 'member', name), { recursive: true })
      const opened = await open(path)
      expect(opened).toMatchObject({ ok: false, error: 'corrupt' })
      expect(opened.ok ? '' : opened.message).toContain(`member/${name} is missing`)
    },
  )

  test('a path that is or passes through a file gets a clear error', async () => {
    const path = join(await temporaryDirectory(), 'file')
    await writeFile(path, '')
    for (const place of [path, join(path, 'data')]) {
      const opened = await open(place)
      expect(opened).toMatchObject({ ok: false, error: 'unwritable' })
      expect(opened.ok ? '' : opened.message).toContain(
        `data directory ${place} is a file, or has a file in its path`,
      )
    }
  })

  test('a new or existing directory on a read-only disk is reported as not writable', async ({
    skip,
  }) => {
    const mount = await mountTmpfs('8m')
    if (typeof mount === 'string') return skip(mount)
    await open(join(mount.path, 'old'))
    await mount.remount('ro')
    for (const name of ['old', 'new']) {
      const opened = await open(join(mount.path, name))
      expect(opened).toMatchObject({ ok: false, error: 'unwritable' })
    }
  })

  test('a directory that other users can read opens with a warning', async () => {
    const path = await created()
    await chmod(path, 0o755)
    const logger = recordedLogger()
    expect(await openDataDirectory(path, logger)).toMatchObject({ ok: true })
    expect(logger.warnings).toEqual(['data directory is open to other users'])
  })

  test('a directory opens without that warning on Windows, where modes mean nothing', async () => {
    const path = await created()
    await chmod(path, 0o777)
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
    onTestFinished(() => platform.mockRestore())
    const logger = recordedLogger()
    expect(await openDataDirectory(path, logger)).toMatchObject({ ok: true })
    expect(logger.warnings).toEqual([])
  })
})

const HOLD = `
const { ClassicLevel } = require('classic-level')
const db = new ClassicLevel(process.argv[1])
db.open().then(() => process.stdout.write('held'))
process.stdin.resume()
`

async function holdInAnotherProcess(directory: string): Promise<ChildProcess> {
  const holder = spawn(process.execPath, ['-e', HOLD, directory], { stdio: 'pipe' })
  onTestFinished(() => void holder.kill('SIGKILL'))
  await once(holder.stdout, 'data')
  return holder
}

test('a log is in use while another process holds it, and free after that process is killed', async () => {
  const directory = join(await temporaryDirectory(), 'log')
  await (await mustOpenLog(directory)).store.close()
  const holder = await holdInAnotherProcess(directory)
  expect(await openRaftLogStore(directory, quietOptions())).toEqual({
    ok: false,
    error: 'in-use',
    message: `data directory ${directory} is in use by another process; stop that process, or choose another --data-dir`,
  })
  holder.kill('SIGKILL')
  await once(holder, 'exit')
  await (await mustOpenLog(directory)).store.close()
})

// LevelDB deletes and renames files in the background, so a second process may find any of these.
test.each<[string, (directory: string) => Promise<void>]>([
  ['a log file that vanishes', (directory) => symlink('gone', join(directory, '999999.log'))],
  ['no CURRENT file', (directory) => rm(join(directory, 'CURRENT'))],
  [
    'a manifest that vanishes',
    (directory) => writeFile(join(directory, 'CURRENT'), 'MANIFEST-9\n'),
  ],
])('a log with %s is corrupt only if no process holds it', async (_name, change) => {
  const directory = join(await temporaryDirectory(), 'log')
  await (await mustOpenLog(directory)).store.close()
  const holder = await holdInAnotherProcess(directory)
  await change(directory)
  expect(await openRaftLogStore(directory, quietOptions())).toMatchObject({ error: 'in-use' })
  holder.kill('SIGKILL')
  await once(holder, 'exit')
  expect(await openRaftLogStore(directory, quietOptions())).toMatchObject({ error: 'corrupt' })
})
