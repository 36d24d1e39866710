/** The `lease` commands. */

import { LeaseRenewals } from '../../client/lease-renewals.ts'
import { keepLeaseAlive } from '../../client/lease-keeper.ts'
import * as pb from '../../codec/etcdserverpb.ts'
import type { Invocation } from '../command-spec.ts'
import { leaseText } from '../formats/go-text.ts'
import { printResponse } from '../formats/report.ts'
import { print } from '../output.ts'
import { textOfKey } from '../raw-text.ts'
import { callAndPrint } from './request.ts'

const { leaseGrant, leaseRevoke, leaseTimeToLive, leaseLeases, leaseKeepAlive } = pb.LeaseService

export function grant(invocation: Invocation<[ttl: number]>): Promise<void> {
  return callAndPrint(invocation, leaseGrant, { ttl: invocation.args[0] }, ({ id, ttl }) => {
    return [`lease ${leaseText(id)} granted with TTL(${ttl}s)`]
  })
}

export function revoke(invocation: Invocation<[id: bigint]>): Promise<void> {
  const [id] = invocation.args
  return callAndPrint(invocation, leaseRevoke, { id }, `lease ${leaseText(id)} revoked`)
}

export function timeToLive(
  invocation: Invocation<[id: bigint], { keys?: boolean }>,
): Promise<void> {
  const { args, flags } = invocation
  const request = { id: args[0], keys: flags.keys }
  return callAndPrint(invocation, leaseTimeToLive, request, ({ id, ttl, grantedTtl, keys }) => {
    if (grantedTtl === 0 && ttl === -1) return [`lease ${leaseText(id)} already expired`]
    const attached = flags.keys ? `, attached keys([${keys.map(textOfKey).join(' ')}])` : ''
    return [
      `lease ${leaseText(id)} granted with TTL(${grantedTtl}s), remaining(${ttl}s)${attached}`,
    ]
  })
}

export function list(invocation: Invocation): Promise<void> {
  return callAndPrint(invocation, leaseLeases, {}, ({ leases }) => {
    return [`found ${leases.length} leases`, ...leases.map(({ id }) => leaseText(id))]
  })
}

export async function keepAlive({
  args: [id],
  flags,
  client,
  options,
}: Invocation<[id: bigint], { once?: boolean }>): Promise<void> {
  const onRenewed = (response: pb.LeaseKeepAliveResponse): void => {
    printResponse(flags, leaseKeepAlive, pb.encodeLeaseKeepAliveResponse(response), {
      simple: () => [`lease ${leaseText(id)} keepalived with TTL(${response.ttl})`],
    })
  }
  if (flags.once) {
    const response = await new LeaseRenewals(client, options.callTimeoutMs).request(id)
    if (response.ttl <= 0) throw new Error('etcdserver: requested lease not found')
    return onRenewed(response)
  }
  await keepLeaseAlive(client, id, { timeoutMs: options.callTimeoutMs, onRenewed })
  if (flags.writeOut === 'simple') print([`lease ${leaseText(id)} expired or revoked.`])
}
