import { expect, test } from 'vitest'
import { startServer } from '../../src/embed.ts'
import { runInProcess } from './in-process.ts'

test("many commands in one process leave no warning of Node's in their output", async () => {
  await using server = await startServer()
  const words = ['diff', '/a/', '-', '--format', 'json', '--endpoints', server.endpoints.join()]
  for (let run = 0; run < 15; run++)
    expect(await runInProcess(words, '{"a": 1}')).toMatchObject({ code: 1, stderr: '' })
})
