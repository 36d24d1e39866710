import { Socket } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { queryCluster } from '../../src/peer/cluster-query.ts'
import { ManualClock } from '../server/support/doubles.ts'

it('reports a URL for which Node throws synchronously as unreachable', async () => {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementation(() => {
    throw new TypeError('the host is invalid')
  })
  onTestFinished(() => connect.mockRestore())
  expect(await queryCluster('http://127.0.0.1:1', 1000, new ManualClock())).toEqual({
    ok: false,
    error: 'unreachable',
    message: 'the host is invalid',
  })
})
