/** Members that different releases restored from one file. */

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { newFolder, run, start } from '../standby/sides.ts'
import { freePort } from '../support/processes/free-port.ts'
import { isMissing, programOf, serverCommand, suiteName } from '../support/programs/programs.ts'
import { builtRelease, findRelease } from '../support/programs/releases.ts'

const [older, newer] = [findRelease('0.3.0'), findRelease('0.4.0')]

describe.skipIf(isMissing(older, newer))(suiteName('restored members', older, newer), () => {
  beforeAll(() => {
    builtRelease('0.3.0')
    builtRelease('0.4.0')
  }, 900_000)

  /** Returns a function that restores a member with a program, and starts it with today's code. */
  async function founders() {
    const file = join(newFolder(), 'snapshot.db')
    const source = await start({})
    for (const line of ['put key value', `snapshot save ${file}`]) await run(line, source)
    const urls = new Map<string, string>()
    for (const name of ['a', 'b', 'c']) urls.set(name, `http://127.0.0.1:${await freePort()}`)
    const initialCluster = [...urls].map((entry) => entry.join('=')).join()
    return (name: string, program: string) => {
      const [dataDir, url] = [join(newFolder(), 'data'), urls.get(name)!]
      const member = ['--name', name, '--data-dir', dataDir, '--initial-advertise-peer-urls', url]
      const words = [program, 'restore', file, ...member, '--initial-cluster', initialCluster]
      execFileSync(process.execPath, words, { stdio: 'pipe' })
      const peerUrls = { listenPeerUrls: url, initialAdvertisePeerUrls: url }
      return start({ name, dataDir, initialCluster, ...peerUrls })
    }
  }

  test('refuse a later release by name if 0.3.0 restored them, and admit 0.3.0', async () => {
    const [restored, old] = [await founders(), programOf(older).path]
    await Promise.all([restored('a', old), restored('b', old)])
    await expect(restored('c', programOf(newer).path)).rejects.toThrow(
      /[ab] was restored by release 0\.3\.0 or earlier, and this member by a later one/,
    )
    expect(await run('get key', await restored('c', old))).toBe('0 key\nvalue\n')
  })

  test('form a cluster across 0.4.0 and today, and refuse one of 0.3.0 by name', async () => {
    const [restored, today] = [await founders(), serverCommand()[1]!]
    await Promise.all([restored('a', programOf(newer).path), restored('b', today)])
    await expect(restored('c', programOf(older).path)).rejects.toThrow(
      /this member was restored by release 0\.3\.0 or earlier, and [ab] by a later one/,
    )
    expect(await run('get key', await restored('c', today))).toBe('0 key\nvalue\n')
  })
})
