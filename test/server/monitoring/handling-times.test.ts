import { expect, onTestFinished, test } from 'vitest'

import { startServer } from '../../../src/embed.ts'

test('extensive metrics report the duration of unary calls from the first scrape on', async () => {
  const server = await startServer({ metrics: 'extensive' })
  onTestFinished(() => server.stop())
  const [url = ''] = server.endpoints
  const count = async (method: string): Promise<string | undefined> => {
    const text = await (await fetch(`${url}/metrics`)).text()
    const line = new RegExp(`^grpc_server_handling_seconds_count\\{.*"${method}".*\\} (\\d+)$`, 'm')
    return line.exec(text)?.[1]
  }
  expect(await count('Range')).toBe('0')
  const put = (body: object): Promise<Response> =>
    fetch(`${url}/v3/kv/put`, { method: 'POST', body: JSON.stringify(body) })
  expect((await put({ key: 'YQ==' })).status).toBe(200)
  expect((await put({})).status).toBe(400)
  expect(await count('Put')).toBe('2')
  expect(await count('Watch')).toBeUndefined()
})
