/** A start neither destroys an intact log, nor goes on without one. */

import { readdir, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { openDataDirectory } from '../../../src/storage/data-directory.ts'
import { Child } from '../../support/processes/child-process.ts'
import { serverArguments, TestBed } from '../../support/processes/test-bed.ts'
import {
  findProgram,
  isMissing,
  serverCommand,
  suiteName,
} from '../../support/programs/programs.ts'
import { entriesFrom, mustOpenLog, plain, recordedLogger } from '../../support/storage/storage.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const strace = findProgram('strace')

describe.skipIf(isMissing(strace))(suiteName('a read error in a recovery', strace), () => {
  // Before LevelDB, the member opens the file once, and reads it in two calls.
  test.for([
    ['openat', 2],
    ['read', 3],
    ['read', 5],
  ] as const)('fails one start and loses nothing, in %s number %i', async ([call, nth]) => {
    const dataDirectory = bed.temporaryDirectory()
    await openDataDirectory(dataDirectory, recordedLogger())
    const log = join(dataDirectory, 'member', 'log')
    const entries = entriesFrom(1, 20, 1, 10_000)
    const { store } = await mustOpenLog(log)
    for (const entry of entries) await store.append({ entries: [entry] })
    await store.close()

    const segment = join(log, 'segment-000001')
    const file = (await readdir(segment)).find((name) => name.endsWith('.log'))!
    await truncate(join(segment, file), 1024 * 1024)
    const fault = [
      `-etrace=${call}`,
      `-einject=${call}:error=EIO:when=${nth}`,
      '-P',
      join(segment, file),
    ]
    const command = [...serverCommand(), ...(await serverArguments(dataDirectory)).args]
    // strace counts the calls of each thread.
    const env = { UV_THREADPOOL_SIZE: '1', UV_USE_IO_URING: '0' }
    const start = bed.track(
      new Child('strace', ['-Df', '--seccomp-bpf', '-o/dev/null', ...fault, ...command], { env }),
    )
    expect((await start.waitForExit()).code).toBe(1)

    const again = await mustOpenLog(log)
    expect(plain(again.recovered.entries)).toEqual(plain(entries))
    expect(plain(await again.store.read(1, 20))).toEqual(plain(entries))
    await again.store.close()
    expect(start.output).toContain('is on a failing disk: IO error')
  })
})

async function empty(folder: string): Promise<void> {
  for (const name of await readdir(folder)) await rm(join(folder, name), { recursive: true })
}

test('a restored member refuses every start with an emptied log, until its state is emptied too', async () => {
  const source = await bed.startQuorate()
  const file = join(bed.temporaryDirectory(), 'snapshot.db')
  const dataDirectory = bed.temporaryDirectory()
  await bed.runQuorate(['snapshot', 'save', file, '--endpoints', source.endpoint])
  const { result } = await bed.runQuorate(['restore', file, '--data-dir', dataDirectory])
  expect(result.code).toBe(0)
  const start = () => bed.startQuorate({ dataDirectory })
  await (await start()).kill9()

  await empty(join(dataDirectory, 'member', 'log'))
  await expect(start()).rejects.toThrow(/the Raft log is empty.*replace this member/)
  await expect(start()).rejects.toThrow('the Raft log is empty')
  await empty(join(dataDirectory, 'member', 'state'))
  await start()
})
