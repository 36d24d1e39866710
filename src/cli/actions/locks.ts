/** `lock` and `elect`. They share their locks and elections with etcdctl and Go's client. */

import { reasonOf } from '../../base/reason.ts'
import { UsageError } from '../../base/usage-error.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { Claim, claimParts } from '../../client/locks/claim.ts'
import { KeptLease } from '../../client/locks/kept-lease.ts'
import { queueOwners } from '../../client/locks/wait-queue.ts'
import { onAbort } from '../../client/signals.ts'
import * as pb from '../../codec/etcdserverpb.ts'
import { decodeKeyValue } from '../../codec/mvccpb.ts'
import { exitOnSignal } from '../client-command.ts'
import type { Invocation, OutputFlags } from '../command-spec.ts'
import { printResponse } from '../formats/report.ts'
import { warn } from '../output.ts'
import { bytesOfText, keyOfText, textOfKey } from '../raw-text.ts'
import { reportBreak } from '../watch-break.ts'
import { withInterruption } from './interruption.ts'
import { pairLines } from './keys.ts'
import { runProgram } from './program.ts'

/** In seconds. Go's client uses it for elections, and for a lock whose TTL is not positive. */
const DEFAULT_TTL = 60
const LEASE_GONE = 'its lease has expired or was revoked'

interface Wanted {
  readonly name: string
  readonly ttl: number
  readonly value?: Uint8Array
  /** Runs while the claim is held. Without one, it is held until a signal. */
  readonly program?: readonly string[]
}

export function lock(
  invocation: Invocation<[name: string, program: string[]], { ttl: number }>,
): Promise<number> {
  const [name, program] = invocation.args
  const { ttl } = invocation.flags
  return hold(invocation, { name, program, ttl: ttl > 0 ? ttl : DEFAULT_TTL })
}

export async function elect(
  invocation: Invocation<[name: string, proposal?: string], { listen?: boolean }>,
): Promise<number> {
  const {
    args: [name, proposal],
    flags,
    client,
  } = invocation
  if ((proposal === undefined) !== (flags.listen === true)) {
    throw new UsageError('give either a proposal or --listen')
  }
  if (proposal !== undefined) {
    return hold(invocation, { name, ttl: DEFAULT_TTL, value: bytesOfText(proposal) })
  }
  exitOnSignal()
  const owners = queueOwners(client, keyOfText(name), { onBreak: reportBreak })
  for (;;) {
    const { value: owner } = await owners.next()
    if (owner.kvs?.length) printOwner(owner, flags)
  }
}

async function hold(invocation: Invocation<unknown>, wanted: Wanted): Promise<number> {
  const { client, flags, options } = invocation
  const parts = claimParts(client, options.callTimeoutMs, reportBreak)
  // The margin before the end of the TTL is for work that stops, and a program is never told to.
  const leaseParts = wanted.program?.length ? { ...parts, trustedShare: 1 } : parts
  const lease = await KeptLease.grant(leaseParts, () =>
    client.lease.leaseGrant({ ttl: wanted.ttl }),
  )
  const claim = new Claim(parts, keyOfText(wanted.name), lease)
  let isDone = false
  const lost = new Promise<Error>((resolve) => {
    onAbort(lease.signal, () => {
      if (isDone) return
      void lossReason(client, claim).then((why) =>
        resolve(new Error(`lost ${wanted.name}: ${why}`)),
      )
    })
  })
  return withInterruption(async (interrupted) => {
    try {
      const acquired = claim.acquire({ value: wanted.value }).catch((error: unknown) => {
        if (lease.signal.aborted) return lost
        throw error
      })
      const own = await Promise.race([acquired, interrupted])
      if (own === undefined) throw new Error(`interrupted while waiting for ${wanted.name}`)
      if (own instanceof Error) throw own
      if (wanted.program?.length) {
        void lost.then(({ message }) => warn(`quorate: ${message}`))
        return await runProgram(wanted.program, variablesOf(own))
      }
      printOwner(own, flags)
      const error = await Promise.race([lost, interrupted])
      if (error !== undefined) throw error
      return 0
    } finally {
      isDone = true
      // Without a program, the exit announces a loss. It must come before the next holder starts.
      const isInDoubt = lease.signal.aborted && !claim.isDeleted
      if (isInDoubt && !wanted.program?.length) lease.abandon('the command has ended')
      else await claim.release()
    }
  })
}

/** Asks the server only about a deleted key, because a revocation and a deletion look the same. */
async function lossReason(client: EtcdClient, { lease, isDeleted }: Claim): Promise<string> {
  const { cause, message } = lease.signal.reason as Error
  if (cause !== undefined) return `cannot renew its lease (${reasonOf(cause)})`
  if (lease.abandoned.aborted) return LEASE_GONE
  if (!isDeleted) return message
  const left = await client.lease.leaseTimeToLive({ id: lease.id }).catch(() => undefined)
  return left !== undefined && left.ttl > 0 ? message : LEASE_GONE
}

function variablesOf({
  header,
  kvs: [record = new Uint8Array(0)],
}: pb.RangeResponse): Record<string, string> {
  return {
    ETCD_LOCK_KEY: textOfKey(decodeKeyValue(record).key),
    ETCD_LOCK_REV: String(header?.revision),
  }
}

function printOwner(response: pb.RangeResponseInput, flags: OutputFlags): void {
  printResponse(flags, pb.KVService.range, pb.encodeRangeResponse(response), {
    simple: () => pairLines(response.kvs ?? [], flags),
  })
}
