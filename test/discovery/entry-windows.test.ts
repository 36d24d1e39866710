import { expect, test } from 'vitest'
import { keyFromText } from '../../src/base/key.ts'
import { ZoneAnswers } from '../../src/discovery/dns/zone-answers.ts'
import { ServiceDirectory } from '../../src/discovery/service-directory.ts'
import { LeaseTable } from '../../src/lease/lease-table.ts'
import { Store } from '../../src/mvcc/store.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'

const zone = 'skydns.local'

function serviceOf(instances: number) {
  const store = new Store(new MemoryBackend())
  const write = store.beginWrite()
  for (let i = 0; i < instances; i++) {
    const value = Buffer.from(`{"host":"10.0.${i >> 8}.${i & 255}"}`)
    write.put(keyFromText(`/skydns/local/skydns/web/${i}`), value, 0n)
  }
  write.end()
  let nowMs = 0
  const clock = { nowMs: () => nowMs }
  const datacenters = { list: [], version: 0 }
  const state = { store, leases: new LeaseTable(), clock, changeCount: () => 0, datacenters }
  const answers = new ZoneAnswers(new ServiceDirectory(state, [zone]))
  const askAfter = (ms: number, name = `web.${zone}`) => {
    nowMs += ms
    return answers.answer({ name, zone, type: 'A', reachesOutside: false }).records
  }
  return askAfter
}

test('every instance of a large service gets its turn, 500 at a time', () => {
  const askAfter = serviceOf(1200)
  const answers = Array.from({ length: 8 }, () => askAfter(1000))
  expect(answers.map(({ length }) => length)).toEqual(Array(8).fill(500))
  expect(new Set(answers.flat().map(({ data }) => data)).size).toBe(1200)
  expect(askAfter(999)).toBe(answers.at(-1))
})

test('the answers for a service that fits, and for a wildcard, stay cached', () => {
  const small = serviceOf(500)
  expect(small(0)).toHaveLength(500)
  expect(small(0)).toBe(small(5000))
  const large = serviceOf(600)
  expect(large(0, `*.web.${zone}`)).toBe(large(5000, `*.web.${zone}`))
})
