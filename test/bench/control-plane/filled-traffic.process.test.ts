import { expect, onTestFinished, test } from 'vitest'
import { FilledTraffic } from '../../../bench/control-plane/filled-traffic.ts'
import { GrpcConnection } from '../../../bench/load-generator/connection.ts'
import { startServer } from '../../../src/embed.ts'

test('the load compacts only when asked to, and fails if the server is lost', async () => {
  const server = await startServer()
  onTestFinished(() => server.stop())
  const url = server.endpoints[0]!
  const connection = await GrpcConnection.connect('127.0.0.1', Number(new URL(url).port))
  onTestFinished(() => connection.close())
  const compactedRevision = async (): Promise<number> => {
    const metrics = await (await fetch(`${url}/metrics`)).text()
    return Number(/^etcd_debugging_mvcc_compact_revision (\d+)/m.exec(metrics)?.[1])
  }
  const traffic = new FilledTraffic(connection, 1e6)
  await traffic.fill()
  const afterFill = await compactedRevision()
  expect(afterFill).toBeGreaterThan(300)

  await traffic.run(200, 0.25)
  expect(await compactedRevision()).toBe(afterFill)
  await traffic.run(200, 0.25, 0.25)
  expect(await compactedRevision()).toBeGreaterThan(afterFill)

  await server.stop()
  await expect(traffic.run(200, 0.25)).rejects.toThrow('status 14')
})
