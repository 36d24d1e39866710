import { expect, test } from 'vitest'
import { decodePlaceUse, type PlaceUse } from '../../../src/codec/quoratepb.ts'
import { KnownPlaces } from '../../../src/server/apply/known-places.ts'

function use(places: KnownPlaces, member: string, placeId: string, more: Partial<PlaceUse> = {}) {
  const fields = { ...decodePlaceUse(new Uint8Array()), placeId, ...more }
  places.use(member, fields, (id) => id !== 'removed')
}

const tag = (number: number) => ({ number, text: `tag ${number}` })

test("a place keeps its highest number, and ignores a former leader's late position", () => {
  const places = new KnownPlaces()
  use(places, 'a', 'shared', { number: 1, tags: [tag(1), tag(2)], savedRevision: 5 })
  use(places, 'b', 'shared', { number: 2, tags: [tag(2), tag(3)], savedRevision: 9 })
  use(places, 'a', 'shared', { number: 1, tags: [tag(1)], savedRevision: 6 })
  use(places, 'c', 'shared')
  const expected = { members: ['b', 'a', 'c'], number: 2, tags: [tag(2), tag(3)], savedRevision: 9 }
  expect(places.list).toMatchObject([expected])
})

test('moves and failed attempts take bounded space, and never displace a place in use', () => {
  const places = new KnownPlaces()
  use(places, 'a', 'first')
  use(places, 'removed', 'first')
  for (let n = 0; n < 100; n++) use(places, 'b', `place ${n}`)
  for (let n = 0; n < 100; n++) use(places, 'b', 'last', { tags: [tag(n)] })
  expect(places.list).toHaveLength(10)
  expect(places.list[0]?.tags).toHaveLength(16)
  expect(places.list.at(-1)).toMatchObject({ id: 'first', members: ['a'] })
})

test('a forced cluster still knows its place, but holds no number there', () => {
  const places = new KnownPlaces()
  use(places, 'a', 'shared', { number: 1, tags: [tag(1)], savedRevision: 5 })
  places.release()
  expect(places.list).toMatchObject([{ members: ['a'], number: 0, tags: [], savedRevision: 0 }])
})
