import { expect, test } from 'vitest'
import { keyFromText } from '../../src/base/key.ts'
import { decodeWatchResponse, encodeWatchResponse } from '../../src/codec/etcdserverpb.ts'
import { EventPack } from '../../src/mvcc/event-pack.ts'
import { encodeFields } from '../../src/mvcc/kv.ts'

test('a full pack has room for the longest head of a response', () => {
  const key = keyFromText('a')
  const record = encodeFields(key, 2, 2, 1, Buffer.from('value'), 0n)
  const changes = [{ type: 'put', key, record }] as const
  const pack = new EventPack(EventPack.sizeOf(changes))
  pack.add(changes)
  expect(pack.freeBytes).toBe(0)
  const [id, most] = ['f'.repeat(16), Number.MAX_SAFE_INTEGER]
  const header = { clusterId: id, memberId: id, revision: most, raftTerm: most }
  const head = { header, watchId: -2n }
  const { events, ...rest } = decodeWatchResponse(pack.withHead(encodeWatchResponse(head)))
  expect(rest).toMatchObject(head)
  expect(events.map(({ kv }) => kv && Buffer.from(kv))).toEqual([Buffer.from(record)])
})
