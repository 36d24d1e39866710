/**
 * Measures one cycle on one store, and prints its samples as JSON. Each cycle gets a process of its
 * own, so that a client's memory and compiled code owe nothing to earlier rows.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { reasonOf } from '../../src/base/reason.ts'
import { isJob, mismatchOf } from './job.ts'
import type { Cycle, Job, Site, Store } from './job.ts'
import { meterSelf, meterServers, untilAtRest } from './meter.ts'
import { cyclesOf } from './rows.ts'
import { cheapest, type Samples, type Sample } from './sample.ts'

export interface Order {
  readonly store: Store
  /** An index into `cyclesOf`. */
  readonly cycle: number
  readonly rounds: number
  readonly pace: Pace | undefined
}

export interface Pace {
  readonly passes: number
  /** The time from the start of one pass to that of the next, unless a pass takes longer. */
  readonly passMs: number
}

export interface Measurement extends Pace {
  readonly samples: Samples
}

/** A short cycle repeats until it has taken this much CPU time. */
const SHORTEST_MS = 150
/** A long cycle is precise enough after two passes, the first of which fills the caches. */
const LONGEST_MS = 3000
/** A server must rest for this share of a job's time before the job counts as finished. */
const REST_SHARE = 0.05

async function measureCycle(cycle: Cycle, site: Site, order: Order): Promise<Measurement> {
  const samples: Samples = {}
  const serverCost = meterServers(site.pids)
  const startMs = performance.now()
  let clientMs = 0
  for (let passes = 1; ; passes++) {
    for (const step of cycle) {
      if (isJob(step)) {
        const sample = await measure(step, site)
        samples[step.name] = cheapest(sample, samples[step.name])
        clientMs += sample.client.cpuMs
      } else if ((await step(site, passes === 1)) !== false) await untilAtRest(site.pids, 5)
    }
    const elapsedMs = performance.now() - startMs
    if (isEnough(order, passes, clientMs + serverCost().cpuMs))
      return { samples, passes, passMs: elapsedMs / passes }
    await sleep(Math.max(0, passes * (order.pace?.passMs ?? 0) - elapsedMs))
  }
}

/** Goes by CPU time, so that a busy machine makes as many passes as an idle one. */
function isEnough(order: Order, passes: number, cpuMs: number): boolean {
  if (order.pace !== undefined) return passes === order.pace.passes
  return passes >= order.rounds ? cpuMs > SHORTEST_MS : passes > 1 && cpuMs > LONGEST_MS
}

async function measure({ name, run, expected }: Job, site: Site): Promise<Sample> {
  try {
    const serverCost = meterServers(site.pids)
    const ownCost = meterSelf()
    const startMs = performance.now()
    const { result, client = ownCost() } = await run(site)
    const wallMs = performance.now() - startMs
    await untilAtRest(site.pids, Math.max(1, wallMs * REST_SHARE))
    const server = serverCost()
    const mismatch = mismatchOf(result, expected)
    if (mismatch !== undefined) throw new Error(mismatch)
    return { wallMs, client, server }
  } catch (cause) {
    throw new Error(`${name}: ${reasonOf(cause)}`, { cause })
  }
}

// A bare signal would skip the 'exit' handler that kills a running command.
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))
try {
  const order = JSON.parse(process.argv[2]!) as Order
  const { store, cycle } = order
  const library = (await import(pathToFileURL(store.libraryFile).href)) as Site['library']
  const db = await library.connect({ endpoints: store.endpoint, timeoutMs: 600_000 })
  const site = { ...store, library, db, variables: {} }
  console.log(JSON.stringify(await measureCycle(cyclesOf(store.sizes)[cycle]!, site, order)))
  await db.close()
  process.exit(0)
} catch (error) {
  console.error(reasonOf(error))
  process.exit(1)
}
