import { expect, test } from 'vitest'
import type { ConsoleRequest } from '../../../src/console/server/console-request.ts'
import { searchKeys } from '../../../src/console/server/key-search.ts'
import type { ReadableKeys } from '../../../src/console/server/readable-keys.ts'
import { ResponseRoom } from '../../../src/console/server/response-room.ts'
import { ManualClock } from '../../server/support/doubles.ts'

test('a search yields between long keys', async () => {
  const versions = ['a', 'b', 'c'].map((letter) => ({ key: letter.repeat(300_000) }))
  const keys = { from: (start: string) => versions.filter(({ key }) => key >= start) }
  const request = {
    key: (name: string) => (name === 'text' ? 'x' : ''),
    limit: () => 10,
    flag: () => false,
  }
  let yields = 0
  const { looked } = await searchKeys(
    keys as unknown as ReadableKeys,
    request as unknown as ConsoleRequest,
    new ManualClock(),
    async () => void yields++,
    new ResponseRoom({}),
  )
  expect({ looked, yields }).toEqual({ looked: 3, yields: 2 })
})
