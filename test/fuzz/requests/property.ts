/** The property: no sequence of requests, however odd, leaves a member unhealthy. */

import { inspect } from 'node:util'
import fc from 'fast-check'
import type { Logger } from '../../../src/base/ports.ts'
import { arbitraryCall, type Call } from './arbitrary-calls.ts'
import { Batch, type Census } from './batch.ts'
import { checkHealth } from './health-check.ts'

export interface Plan {
  readonly hasUsersOn: boolean
  readonly isStandby?: boolean
  /** The restart follows a power cut, so the log is replayed. */
  readonly crashes: boolean
  readonly calls: readonly Call[]
}

export interface Run {
  readonly seed: number
  readonly batches: number
  readonly batchSize: number
}

/** A batch takes less than a second; one that takes this long hangs. */
const BATCH_LIMIT_MS = 30_000
const SHRINK_LIMIT_MS = 20_000
/** The only error that a request may cause: a user with permission can raise the CORRUPT alarm. */
const QUARANTINED = 'this member is corrupt'

/** Rejects with the smallest batch that it found to fail. */
export async function checkRequests({ seed, batches, batchSize }: Run): Promise<Census> {
  const census: Census = new Map()
  const calls = fc.array(arbitraryCall(), { minLength: batchSize, maxLength: batchSize })
  const isStandby = fc.constantFrom(false, false, false, true)
  const plan = fc.record({ hasUsersOn: fc.boolean(), isStandby, crashes: fc.boolean(), calls })
  const property = fc.asyncProperty(fc.noBias(plan), (drawn) => runBatch(drawn, census))
  const result = await fc.check(property, { seed, numRuns: batches, endOnFailure: true })
  if (!result.failed) return census
  const [smallest, cause] = await shrink(result.counterexample![0], result.errorInstance)
  const { calls: left, ...rest } = smallest
  const text = [rest, ...left]
    .map((part) => inspect(part, { depth: null, breakLength: Infinity, compact: true }))
    .join('\n')
    .replaceAll('[Object: null prototype] ', '')
  throw new Error(`batch ${result.numRuns} of seed ${seed}: ${String(cause)}\n${text}`, { cause })
}

/** Drops smaller and smaller runs of calls while the batch still fails. */
async function shrink(plan: Plan, error: unknown): Promise<readonly [Plan, unknown]> {
  const deadlineMs = performance.now() + SHRINK_LIMIT_MS
  let found = [plan, error] as const
  for (let size = plan.calls.length >> 1; size >= 1; size >>= 1) {
    for (let at = 0; at < found[0].calls.length && performance.now() < deadlineMs;) {
      const smaller = { ...plan, calls: found[0].calls.toSpliced(at, size) }
      try {
        await runBatch(smaller)
        at += size
      } catch (thrown) {
        found = [smaller, thrown]
      }
    }
  }
  return found
}

/** Rejects when a member logs an error, throws outside a call, hangs, or fails a check. */
export async function runBatch(plan: Plan, census: Census = new Map()): Promise<void> {
  let fail: (error: unknown) => void = ignore
  const failed = new Promise<never>((_resolve, reject) => (fail = reject))
  const error: Logger['error'] = (message, fields) => {
    if (!message.startsWith(QUARANTINED)) fail(new Error(`${message}: ${inspect(fields)}`))
  }
  const batch = new Batch({ debug: ignore, info: ignore, warn: ignore, error }, census)
  const timer = setTimeout(() => fail(new Error('the member hangs')), BATCH_LIMIT_MS)
  process.on('uncaughtException', fail).on('unhandledRejection', fail)
  try {
    await Promise.race([failed, play(batch, plan)])
  } catch (cause) {
    throw new Error(`in ${batch.step}: ${inspect(cause, { depth: 5, maxStringLength: 200 })}`, {
      cause,
    })
  } finally {
    clearTimeout(timer)
    batch.members.close()
    await new Promise((resolve) => setImmediate(resolve))
    process.off('uncaughtException', fail).off('unhandledRejection', fail)
  }
}

async function play(batch: Batch, plan: Plan): Promise<void> {
  const { hasUsersOn, isStandby = false, crashes, calls } = plan
  await batch.begin(hasUsersOn, isStandby)
  for (const call of calls) {
    batch.step = call.path
    await batch.send(call)
  }
  batch.step = 'the end of the batch'
  await batch.end()
  await checkHealth(batch, crashes)
}

function ignore(): void {
  return undefined
}
