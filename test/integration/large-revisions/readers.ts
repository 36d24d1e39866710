/** Quorate's own readers of the large revision. */

import assert from 'node:assert'
import { Resolver } from 'node:dns/promises'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect } from 'vitest'
import type { Message } from '../../support/clients/grpc-client.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import type { MemberHash } from '../../support/processes/cluster.ts'
import { untilEventually } from '../../support/until.ts'
import { FOLDER, FOLDER_END, LAST_KEY } from './cases.ts'
import { WAIT_MS, type Site } from './site.ts'

/** The source's state after the large revision and the last key. */
export interface FinalState {
  readonly hash: MemberHash
  readonly deleted: number
  /** The keys that are left in the folder, with the last one. */
  readonly left: number
}

/** Resolves once the reader has the state before the large revision. Returns its final check. */
type Reader = (site: Site, before: { revision: number; keys: number }) => Promise<Check>
type Check = (state: FinalState) => Promise<void>

export const READERS: Record<string, Reader> = {
  async 'the backup inside a member'(site, { revision }) {
    await untilSaved(site, site.backups, revision)
    return ({ hash }) => expectRestored(site, site.backups, hash)
  },

  async 'the backup outside'(site, { revision }) {
    const folder = join(site.bed.temporaryDirectory(), 'backups')
    site.spawn(
      'backup',
      folder,
      '--continuous',
      `--endpoints=${site.sourceUrls}`,
      ...site.tlsFlags(),
    )
    await untilSaved(site, folder, revision)
    return ({ hash }) => expectRestored(site, folder, hash)
  },

  async 'a standby'(site) {
    const args = [
      `--standby-of=${site.sourceUrls}`,
      ...site.tlsFlags('--standby-'),
      '--standby-allow-open',
    ]
    const standby = await site.startCluster('standby', { size: 1, args })
    return async ({ hash }) => {
      const hasIt = async () => (await standby.member(0).status()).revision === hash.revision
      await untilEventually('the standby has the last revision', hasIt, WAIT_MS)
      expect(await standby.hashes(WAIT_MS)).toEqual([hash])
    }
  },

  async 'an import'(site, { keys }) {
    const target = (await site.startCluster('target', { size: 1 })).member(0)
    const from = [`--from=${site.sourceUrls}`, ...site.tlsFlags('--from-')]
    const child = site.spawn(
      'import',
      ...from,
      `--endpoints=${target.endpoint}`,
      '--allow-open-target',
    )
    const untilCopied = async (count: number): Promise<void> => {
      const isOver = async () => !child.running || (await keysIn(target)) === count
      await untilEventually(`the target has ${count} keys`, isOver, WAIT_MS)
      assert(child.running, child.tail())
    }
    await untilCopied(keys)
    return ({ left }) => untilCopied(left)
  },

  async history(site) {
    return async ({ hash }) => {
      const flags = [`--endpoints=${site.sourceUrls}`, ...site.tlsFlags()]
      const output = await site.run('history', FOLDER, '--prefix', '--limit=20', ...flags)
      expect(output).toContain(String(hash.revision - 1))
    }
  },

  async 'the console'(site) {
    return async ({ deleted }) => {
      const response = await site.open(1, '/ui/api/changes', {
        prefix: btoa(FOLDER),
        withinMs: 3 * WAIT_MS,
      })
      expect(((await json(response)) as Message)['keyCount']).toBeGreaterThan(deleted)
    }
  },

  async 'DNS and the service lists'(site) {
    const resolver = new Resolver({ timeout: 10_000 })
    resolver.setServers([`127.0.0.1:${site.dnsPort}`])
    expect(await resolver.resolve4('big.skydns.local').catch(() => [])).not.toContain('10.0.0.2')
    return async ({ left }) => {
      const name = `${LAST_KEY.slice(FOLDER.length)}.big.skydns.local`
      expect(await resolver.resolve4(name)).toEqual(['10.0.0.2'])
      // The guard on tombstones may have left more instances than a list can have.
      if (left > 1) return
      expect(await resolver.resolve4('big.skydns.local')).toEqual(['10.0.0.2'])
      const list = (await json(await site.open(0, '/services?name=big'))) as Message
      expect(list['instances']).toMatchObject([{ host: '10.0.0.2' }])
    }
  },
}

export async function keysIn(member: ClusterMember): Promise<number> {
  const range = { key: btoa(FOLDER), range_end: btoa(FOLDER_END), count_only: true }
  return Number((await member.ok('KV.Range', range))['count'])
}

async function untilSaved(site: Site, folder: string, revision: number): Promise<void> {
  const files = async () => (await readdir(folder).catch(() => [])).join()
  const pattern = new RegExp(`-r${revision}(-[0-9a-f]{8}\\.revisions|\\.db)`)
  const isSaved = async () => site.killed.length > 0 || pattern.test(await files())
  await untilEventually(`${folder} has revision ${revision}`, isSaved, WAIT_MS)
  expect(site.killed).toEqual([])
}

async function expectRestored(site: Site, folder: string, hash: MemberHash): Promise<void> {
  await untilSaved(site, folder, hash.revision)
  const data = join(site.bed.temporaryDirectory(), 'data')
  await site.run('restore', folder, '--copy', '--bump-revision=0', `--data-dir=${data}`)
  const restored = await site.startCluster('restored', { size: 1, dataDirectoryOf: () => data })
  expect(await restored.hashes(WAIT_MS)).toEqual([hash])
  await restored.killAll()
}
