/** `lock` and `elect`. They share their locks and elections with etcdctl and Go's client. */

import { reasonOf } from '../../base/reason.ts'
import { UsageError } from '../../base/usage-error.ts'
import { keepLeaseAlive } from '../../client/lease-keeper.ts'
import { WaitQueue } from '../../client/locks/wait-queue.ts'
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

interface Claim {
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
  const owners = new WaitQueue(client, keyOfText(name), reportBreak).owners()
  for (;;) printOwner((await owners.next()).value, flags)
}

async function hold(invocation: Invocation<unknown>, claim: Claim): Promise<number> {
  const { client, flags, options } = invocation
  const { id, ttl } = await client.lease.leaseGrant({ ttl: claim.ttl })
  const renewing = new AbortController()
  const { signal } = renewing
  const lost = keepLeaseAlive(client, id, { timeoutMs: options.callTimeoutMs, ttl, signal }).then(
    () => new Error(`lost ${claim.name}: its lease has expired or was revoked`),
    (error) => new Error(`lost ${claim.name}: cannot renew its lease (${reasonOf(error)})`),
  )
  return withInterruption(async (interrupted) => {
    try {
      const queue = new WaitQueue(client, keyOfText(claim.name), reportBreak)
      const own = await Promise.race([queue.acquire(id, claim.value), lost, interrupted])
      if (own === undefined) throw new Error(`interrupted while waiting for ${claim.name}`)
      if (own instanceof Error) throw own
      if (claim.program?.length) {
        void lost.then(({ message }) => signal.aborted || warn(`quorate: ${message}`))
        return await runProgram(claim.program, variablesOf(own))
      }
      printOwner(own, flags)
      const error = await Promise.race([lost, interrupted])
      if (error !== undefined) throw error
      return 0
    } finally {
      renewing.abort()
      // This deletes the key. If it fails, the key expires with the lease.
      await client.lease.leaseRevoke({ id }).catch(() => undefined)
    }
  })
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
