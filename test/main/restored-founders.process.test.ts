/** Members that were restored from single files compare their data before they form a cluster. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runInProcess } from '../cli/in-process.ts'
import { newFolder, run, start } from '../standby/sides.ts'
import { freePort } from '../support/free-port.ts'

test('a member with other data refuses to start, and joins once it has the same', async () => {
  const folder = newFolder()
  for (const value of ['right', 'wrong']) {
    const source = await start({})
    await run(`put key ${value}`, source)
    await run(`snapshot save ${join(folder, value)}`, source)
  }
  const urls = new Map<string, string>()
  for (const name of ['a', 'b', 'c']) urls.set(name, `http://127.0.0.1:${await freePort()}`)
  const initialCluster = [...urls].map((entry) => entry.join('=')).join()
  const startRestored = async (name: string, file: string) => {
    const [dataDir, url] = [newFolder(), urls.get(name)!]
    const place = ['--name', name, '--data-dir', dataDir, '--initial-cluster', initialCluster]
    await runInProcess([
      'restore',
      join(folder, file),
      ...place,
      '--initial-advertise-peer-urls',
      url,
    ])
    return start({
      name,
      dataDir,
      initialCluster,
      listenPeerUrls: url,
      initialAdvertisePeerUrls: url,
    })
  }
  const [first] = await Promise.all([startRestored('a', 'right'), startRestored('b', 'right')])
  await expect(startRestored('c', 'wrong')).rejects.toThrow(
    /and [ab] were restored from different data/,
  )
  expect(await run('get key', await startRestored('c', 'right'))).toBe('0 key\nright\n')
  expect(await run('alarm list', first)).toBe('0 ')
})
