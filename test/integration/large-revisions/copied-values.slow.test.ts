/** Tiny entries that copy large values, and a JSON watcher of their events on each member. */

import { randomBytes } from 'node:crypto'
import { createInterface } from 'node:readline'
import { expect, test } from 'vitest'
import { isMissing, suiteName } from '../../support/programs/programs.ts'
import { findCgroups, Site, WAIT_MS } from './site.ts'

const KEY = btoa('large')
const VALUE_BYTES = 1_400_000
const COPIES = 30
const cgroups = findCgroups()

/** Resolves once the member has sent an event with this version, and each one before it. */
async function watchUpTo(site: Site, member: number, version: number): Promise<void> {
  const request = { create_request: { key: KEY, prev_kv: true, start_revision: 3 } }
  let next = 2
  const lines = createInterface(await site.open(member, '/v3/watch', request))
  // The members are killed after the test, while the stream is still open.
  for await (const line of lines.on('error', () => undefined)) {
    for (const { kv, prev_kv } of JSON.parse(line).result.events ?? []) {
      expect([kv.version, kv.value === prev_kv.value]).toEqual([String(next++), true])
    }
    if (next > version) return
  }
  throw new Error(`the watch has ended before version ${next}`)
}

test(
  suiteName('many puts that keep a large value hurt no member of 128 MiB', cgroups),
  { skip: isMissing(cgroups), timeout: WAIT_MS },
  async (context) => {
    const site = await Site.start({ mib: 128 }, 5000, context)
    const leader = await site.source.leader()
    const late = site.source.members.find((member) => member !== leader)!
    await leader.ok('KV.Put', { key: KEY, value: randomBytes(VALUE_BYTES) })
    const watches = Promise.all([0, 1, 2].map((at) => watchUpTo(site, at, COPIES + 1)))
    watches.catch(() => undefined)
    late.pause()
    const copy = () => leader.ok('KV.Put', { key: KEY, ignore_value: true })
    // A put may time out behind the others, with or without an effect.
    await Promise.allSettled(Array.from({ length: COPIES }, copy))
    expect(site.killed).toEqual([])
    while ((await leader.status()).revision < COPIES + 2) await copy()
    late.resume()
    await watches.finally(() => expect(site.killed).toEqual([]))
    await site.source.expectEqualHashes()
  },
)
