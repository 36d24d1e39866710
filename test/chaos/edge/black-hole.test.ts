import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { freePort } from '../../support/processes/free-port.ts'
import { swallowConnects } from './black-hole.ts'

it('leaves a connect pending in a black hole, and completes it afterwards', async () => {
  const address = { host: '127.0.0.1', port: await freePort() }
  const control = { host: '127.0.0.1', port: await freePort() }
  const servers = [address, control].map((at) => createServer((one) => one.end('hello')).listen(at))
  onTestFinished(() => servers.forEach((server) => server.close()))
  await Promise.all(servers.map((server) => once(server, 'listening')))

  const undo = await swallowConnects(servers[0]!, address)
  const socket = connect(address)
  // A later connection to an ordinary listener has time to finish.
  await once(connect(control).resume(), 'close')
  expect(socket.connecting).toBe(true)

  await undo()
  expect(String(await once(socket, 'data'))).toBe('hello')
})
