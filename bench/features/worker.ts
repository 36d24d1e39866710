/**
 * Measures one cycle on one store, and prints its samples as JSON. Each cycle gets a process of its
 * own, so that a client's memory and compiled code owe nothing to earlier rows.
 */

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
}

/** A short cycle repeats for this long, so that both sides reach their compiled code. */
const SHORTEST_MS = 200
/** A long cycle is precise enough without all its rounds. */
const LONGEST_MS = 4000
/** A server must rest for this share of a job's time before the job counts as finished. */
const REST_SHARE = 0.05

async function measureCycle(cycle: Cycle, site: Site, rounds: number): Promise<Samples> {
  const samples: Samples = {}
  const startMs = performance.now()
  for (let pass = 1; ; pass++) {
    for (const step of cycle) {
      if (isJob(step)) samples[step.name] = cheapest(await measure(step, site), samples[step.name])
      else if ((await step(site, pass === 1)) !== false) await untilAtRest(site.pids, 5)
    }
    if (performance.now() - startMs > (pass < rounds ? LONGEST_MS : SHORTEST_MS)) return samples
  }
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
  const { store, cycle, rounds } = JSON.parse(process.argv[2]!) as Order
  const library = (await import(pathToFileURL(store.libraryFile).href)) as Site['library']
  const db = await library.connect({ endpoints: store.endpoint, timeoutMs: 600_000 })
  const site = { ...store, library, db, variables: {} }
  console.log(JSON.stringify(await measureCycle(cyclesOf(store.sizes)[cycle]!, site, rounds)))
  await db.close()
  process.exit(0)
} catch (error) {
  console.error(reasonOf(error))
  process.exit(1)
}
