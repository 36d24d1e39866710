import { expect, onTestFinished, test, vi } from 'vitest'
import { DiagnosisView } from '../../../src/console/server/diagnosis-view.ts'
import { SERVER } from '../../../src/server/caller.ts'
import { ManualClock } from '../../server/support/doubles.ts'
import { newMemoryServer } from '../../support/members/memory-server.ts'

test('any number of consoles cost one round of reports a second, and no list of clients', async () => {
  const server = await newMemoryServer()
  onTestFinished(() => server.stop())
  const clock = new ManualClock()
  const listening = {
    listenClientUrls: [],
    listenPeerUrls: [],
    clientTls: undefined,
    peerTls: undefined,
  }
  const rounds = vi.spyOn(server.view.reports, 'of')
  const lists = vi.spyOn(server.view.clients, 'list')
  const diagnosis = new DiagnosisView({ ...server.view, clock, listening })
  await Promise.all(Array.from({ length: 50 }, () => diagnosis.view(SERVER)))
  clock.advance(999)
  await diagnosis.view(SERVER)
  expect(rounds).toHaveBeenCalledTimes(1)
  clock.advance(1)
  await diagnosis.view(SERVER)
  expect(rounds).toHaveBeenCalledTimes(2)
  expect(lists).not.toHaveBeenCalled()
})
