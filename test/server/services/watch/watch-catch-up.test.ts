import { expect, onTestFinished, test } from 'vitest'

import { memoryBudgetOf } from '../../../../src/config/memory-budget.ts'
import { put } from '../../support/client.ts'
import { TestServer } from '../../support/test-server.ts'
import { WatchClient } from '../../support/watch-client.ts'

test.each([1, 8, 32])(
  'a watcher that is behind catches up while %i clients write without a pause',
  async (clients) => {
    const member = { test: await TestServer.start({ memory: memoryBudgetOf(128 * 2 ** 20) }) }
    onTestFinished(() => member.test.server.stop())
    const value = 'v'.repeat(20_000)
    let written = 0
    const write = (): Promise<unknown> =>
      Promise.all(Array.from({ length: clients }, () => put(member, `key${written++}`, value)))
    while (written < 300) await write()
    const { events } = new WatchClient(member, { startRevision: 1 })
    while (events.length < written - clients && written < 2000) await write()
    expect(written - events.length).toBeLessThanOrEqual(clients)
  },
)
