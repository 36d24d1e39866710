import { expect, onTestFinished, test } from 'vitest'
import { Traffic } from '../../../bench/control-plane/traffic.ts'
import { startServer } from '../../../src/embed.ts'
import { SlowLink } from '../../support/processes/slow-link.ts'
import { TcpRelay } from '../../support/processes/tcp-relay.ts'

test('the mix runs through a slow link, and a lost server fails the step', async () => {
  const server = await startServer()
  const relay = await TcpRelay.through(new SlowLink(1), Number(new URL(server.endpoints[0]!).port))
  onTestFinished(async () => {
    relay.close()
    await server.stop()
  })
  const traffic = await Traffic.open([relay.listensAt], 120)
  onTestFinished(() => traffic.close())

  expect(await traffic.run(200, 0.25)).toMatchObject({ problem: undefined })
  const body = JSON.stringify({ key: btoa('bench/'), range_end: btoa('bench0'), count_only: true })
  const response = await fetch(`${server.endpoints[0]}/v3/kv/range`, { method: 'POST', body })
  expect(await response.json()).toMatchObject({ count: '120', header: { revision: '171' } })

  relay.close()
  expect((await traffic.run(200, 0.25)).problem).toContain('status 14')
})
