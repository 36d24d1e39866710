/** A member exits rather than risk its data. */

import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { serverArguments, TestBed } from '../support/processes/test-bed.ts'
import { mustOpenLog } from '../support/storage/storage.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

test.each([
  ['an exception', 'throw new Error("broken invariant")'],
  ['a rejection', 'Promise.reject(new Error("broken invariant"))'],
])('a running member exits on %s that nothing handles', async (_what, statement) => {
  const code = encodeURIComponent(`process.on('SIGUSR2', () => { ${statement} })`)
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${code}` }
  const { child } = await bed.startQuorate({ env })
  child.signal('SIGUSR2')
  expect(await child.waitForExit()).toMatchObject({ code: 1 })
  expect(child.output).toMatch(/server stopped: unexpected error.*broken invariant/)
})

test('a member exits on an entry that it cannot read, instead of skipping it', async () => {
  const first = await bed.startQuorate()
  await first.kill9()
  const { store, recovered } = await mustOpenLog(join(first.dataDirectory, 'member', 'log'))
  const last = recovered.entries.at(-1)!
  const index = last.index + 1
  const data = Buffer.from('0aff', 'hex')
  await store.append({ entries: [{ type: 'EntryNormal', index, term: last.term, data }] })
  await store.close()
  const child = bed.spawnQuorate((await serverArguments(first.dataDirectory)).args)
  expect(await child.waitForExit()).toMatchObject({ code: 1 })
  expect(child.output).toContain(`a log entry cannot be decoded (index=${index},`)
})
