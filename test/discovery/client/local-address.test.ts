import { expect, test, vi } from 'vitest'
import { optionsOfAddress } from '../../../src/client/library/address-options.ts'
import { isOfThisMachine, localAddress } from '../../../src/discovery/client/local-address.ts'
import { startServer } from '../../../src/embed.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { freePort } from '../../support/processes/free-port.ts'

test.each([
  ['127.0.0.1', true],
  ['127.0.1.1', true],
  ['::1', true],
  ['fe80::1%eth0', true],
  ['10.127.0.1', false],
  ['fd00::1', false],
])('%s works only on its own machine: %s', (address, expected) => {
  expect(isOfThisMachine(address)).toBe(expected)
})

const [LOOPBACK, SHARED] = ['127.0.0.1', '192.0.2.7']

test.each([
  ['the program listens everywhere', [SHARED], [LOOPBACK, SHARED], SHARED],
  ['the program is still starting', [SHARED], [], SHARED],
  ['the program listens only on loopback', [SHARED], [LOOPBACK], LOOPBACK],
  ['the member is behind a forwarded port', ['192.0.2.8'], [LOOPBACK, SHARED], LOOPBACK],
])('picks an address beside a member if %s', async (_, own, listening, expected) => {
  const port = await freePort()
  await using _server = await startServer({ port, advertiseClientUrls: `http://${SHARED}:2379` })
  const machine = {
    addresses: () => own,
    accepts: async (host: string) => listening.includes(host),
  }
  const options = optionsOfAddress({ endpoints: `${LOOPBACK}:${port}` })
  const warn = vi.fn()
  const patient = { ...options, dialTimeoutMs: PATIENCE_MS, callTimeoutMs: PATIENCE_MS }
  expect(await localAddress(patient, 80, warn, machine)).toBe(expected)
  expect(warn).toHaveBeenCalledTimes(expected === LOOPBACK ? 1 : 0)
})
