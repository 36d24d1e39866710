import { expect, onTestFinished, test } from 'vitest'
import { SlowLinks } from '../../../bench/control-plane/slow-links.ts'
import { Traffic } from '../../../bench/control-plane/traffic.ts'
import { startServer } from '../../../src/embed.ts'

test('the mix runs through a slow link, and a lost server fails the step', async () => {
  const server = await startServer()
  const links = new SlowLinks(1)
  onTestFinished(async () => {
    links.close()
    await server.stop()
  })
  const port = await links.open(Number(new URL(server.endpoints[0]!).port))
  const traffic = await Traffic.open([{ host: '127.0.0.1', port }], 120)
  onTestFinished(() => traffic.close())

  expect(await traffic.run(200, 0.25)).toMatchObject({ problem: undefined })
  const body = JSON.stringify({ key: btoa('bench/'), range_end: btoa('bench0'), count_only: true })
  const response = await fetch(`${server.endpoints[0]}/v3/kv/range`, { method: 'POST', body })
  expect(await response.json()).toMatchObject({ count: '120', header: { revision: '171' } })

  links.close()
  expect((await traffic.run(200, 0.25)).problem).toContain('status 14')
})
