import { beforeEach, expect, test } from 'vitest'
import { Shortage_Resource as Resource } from '../../../src/codec/clientspb.ts'
import { ClientAccount } from '../../../src/rpc/account/client-account.ts'
import { DEPARTED_MAX, PERIOD_MS } from '../../../src/rpc/account/client-table.ts'
import type { Holder } from '../../../src/rpc/account/holder.ts'
import { reportClients } from '../../../src/server/cluster/client-report.ts'
import {
  ClientListService,
  type ClientListParts,
} from '../../../src/server/services/client-list.ts'
import { FakeGauge } from '../../rpc/account/doubles.ts'
import { recordingLogger } from '../support/doubles.ts'

const STEP = 1024 * 1024

let nowMs = 0
let gauge: FakeGauge
let account: ClientAccount
beforeEach(() => {
  gauge = new FakeGauge(20 * STEP)
  const ports = { clock: { nowMs: () => nowMs }, logger: recordingLogger(), gauge }
  account = new ClientAccount({ limitBytes: 32 * STEP, workBytes: STEP }, ports)
})

const connect = (host: string): Holder => account.open(host, 'plain')!

function passPeriod(): void {
  nowMs += PERIOD_MS
  account.tick(PERIOD_MS)
}

test("a script's calls count for its user, and are forgotten after two periods", () => {
  for (let i = 0; i < 50; i++) {
    const holder = connect('cron')
    holder.calls++
    holder.onSent(100)
    holder.onUser!('ann')
    account.close(holder)
  }
  passPeriod()
  const rates = { callsPerSecond: 10, bytesPerSecond: 1000 }
  expect(reportClients(account).clients).toMatchObject([{ name: 'ann', connections: 0, ...rates }])
  passPeriod()
  expect(reportClients(account).clients).toEqual([])
})

test('a stream of new addresses takes bounded room, and displaces no client with leases', () => {
  for (let i = 0; i < 2 * DEPARTED_MAX; i++) {
    const holder = connect(`host ${i}`)
    holder.calls++
    if (i === 0) holder.client.leases++
    account.close(holder)
  }
  const { clients } = reportClients(account)
  expect(clients).toHaveLength(DEPARTED_MAX)
  expect(clients[0]).toMatchObject({ address: 'host 0', leases: 1 })
})

test.each([
  { freeSteps: 2.5, heldSteps: [9, 8], named: ['0'] },
  { freeSteps: 10, heldSteps: [9, 8], named: [] },
  { freeSteps: 2.5, heldSteps: [9, 8, 7], named: [] },
  { freeSteps: 2.5, heldSteps: [0.5], named: [] },
])('names $named if $freeSteps steps are free and clients hold $heldSteps', (row) => {
  row.heldSteps.forEach((steps, i) => connect(String(i)).charge(steps * STEP))
  gauge.bytes = row.freeSteps * STEP
  passPeriod()
  expect(reportClients(account).shortages.map(({ client }) => client?.address)).toEqual(row.named)
})

test.each([
  { leases: 200, bytes: 800_000, resources: [Resource.LEASES] },
  { leases: 200, bytes: 790_000, resources: [] },
  { leases: 400, bytes: 700_000, resources: [Resource.LEASES] },
  { leases: 150, bytes: 800_000, resources: [] },
])('judges $leases leases on each of three members, in $bytes bytes of a million', async (row) => {
  connect('leak').client.leases = row.leases
  const parts = {
    applier: { membership: { members: [{}, {}, {}] }, leases: { size: 3 * row.leases } },
    reports: { withClients: async () => ({ clients: reportClients(account) }) },
    keyMemory: { bytes: row.bytes, limitBytes: 1_000_000 },
  }
  const { shortages } = await new ClientListService(parts as unknown as ClientListParts).list(1)
  expect(shortages.map(({ resource }) => resource)).toEqual(row.resources)
})
