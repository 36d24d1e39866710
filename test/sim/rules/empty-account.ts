/** The client account must be empty once all clients are gone. */

import type { MemoryLedger } from '../../../src/rpc/account/ledger.ts'
import type { Environment, SimMember } from '../world/member.ts'

/** A cancelled read keeps its charge until the disk responds. */
const DRAIN_MS = 10_000
const POLL_MS = 10

export async function checkEmptyAccount(
  { world, report }: Environment,
  member: SimMember,
): Promise<void> {
  const ledgers = await disconnectClients(member)
  const endMs = world.nowMs + DRAIN_MS
  while (ledgers.some(isCharged) && world.nowMs < endMs) await world.sleep(POLL_MS)
  for (const { bytes, workBytes, promisedBytes } of ledgers.filter(isCharged)) {
    const charges = JSON.stringify({ bytes, workBytes, promisedBytes })
    report('account-leak', `${member.name} has no clients, but its account holds ${charges}`)
  }
}

function disconnectClients(member: SimMember): Promise<MemoryLedger[]> {
  return new Promise((resolve) => {
    member.enter(
      'disconnect',
      (server) => {
        server.disconnect()
        resolve(server.ledgers)
      },
      () => resolve([]),
    )
  })
}

function isCharged({ bytes, workBytes, promisedBytes }: MemoryLedger): boolean {
  return bytes !== 0 || workBytes !== 0 || promisedBytes !== 0
}
