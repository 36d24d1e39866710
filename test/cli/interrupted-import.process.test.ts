import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { TestBed } from '../support/processes/test-bed.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

test.each([
  ['import', 0, []],
  ['cutover', 1, ['--cut-over']],
])('an interrupted %s exits with %d', async (_, code, flags) => {
  const silent = createServer((socket) => socket.on('error', () => undefined).resume())
  onTestFinished(() => void silent.close())
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`
  const child = bed.spawnQuorate(['import', '--from', url, '--endpoints', url, ...flags])
  await once(silent, 'connection')
  expect(await child.stop()).toMatchObject({ code })
})
