/**
 * features: times each command, client call and route at two sizes, and judges how it grows. Other
 * servers than ours run only at the large size, and are not judged.
 */

import { execFile, execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Options } from '../options.ts'
import { environment, type Target } from '../servers/server-process.ts'
import { KEYS_STEP, sizesOf } from './inputs.ts'
import { isJob, type Job, type Store } from './job.ts'
import { cyclesOf } from './rows.ts'
import { cheapest, type Samples } from './sample.ts'
import { Stores, type StoreKind } from './stores.ts'
import { progressLine, type FeatureRow } from './summary.ts'
import { faultsOf, type Growth } from './verdict.ts'
import type { Order } from './worker.ts'

type Measure = (store: Store) => Promise<Samples>

interface Sides {
  readonly ours: Readonly<Record<StoreKind, Store>>
  readonly others: readonly (readonly [Target, Store])[]
}

const WORKER = fileURLToPath(new URL('./worker.js', import.meta.url))
/** A cycle's time limit, and what each key of the store adds to it. */
const LIMIT_MS = 60_000
const LIMIT_MS_PER_KEY = 0.5
/** A row fails only if it still exceeds a limit after this many measurements. */
const ATTEMPTS = 4

export async function benchFeatures(
  targets: readonly Target[],
  options: Options,
): Promise<FeatureRow[]> {
  const { keys, rounds, rowPattern } = options
  const chosen = cyclesOf(sizesOf(keys, 1))
    .map((steps, cycle) => ({ cycle, jobs: steps.filter(isJob) }))
    .filter(({ jobs }) => jobs.some(({ name }) => rowPattern.test(name)))
  if (chosen.length === 0) throw new Error(`no row matches ${rowPattern.source}`)
  checkPreconditions(targets, options)
  const stores = new Stores(options)
  try {
    const hasEtcds = chosen.some(({ jobs }) => runsOnEtcd(jobs))
    const needed = targets.filter(({ kind }) => hasEtcds || kind !== 'etcd')
    const sides = await openSides(stores, needed)
    const rows: FeatureRow[] = []
    for (const { cycle, jobs } of chosen) {
      const measured = await rowsOf(jobs, sides, (store) => inWorker({ store, cycle, rounds }))
      for (const row of measured) console.error(progressLine(row))
      rows.push(...measured)
    }
    return rows
  } finally {
    await stores.close()
  }
}

function checkPreconditions(targets: readonly Target[], { keys }: Options): void {
  if (targets[0]?.label !== 'quorate') throw new Error('features needs our own build')
  if (keys % KEYS_STEP !== 0) throw new Error(`--keys must be a multiple of ${KEYS_STEP}`)
  try {
    execFileSync('time', ['-qf', '%M', 'true'], { stdio: 'ignore' })
  } catch {
    throw new Error('features needs GNU time; install the package "time"')
  }
}

function runsOnEtcd(jobs: readonly Job[]): boolean {
  return jobs.every(({ isEtcds }) => isEtcds)
}

async function openSides(stores: Stores, [own, ...rest]: readonly Target[]): Promise<Sides> {
  const ours = {
    usual: await stores.open(own!, 'usual'),
    large: await stores.open(own!, 'large'),
    crowded: await stores.open(own!, 'crowded'),
  }
  const others: [Target, Store][] = []
  for (const target of rest) others.push([target, await stores.open(target, 'large')])
  return { ours, others }
}

async function rowsOf(jobs: readonly Job[], sides: Sides, measure: Measure): Promise<FeatureRow[]> {
  try {
    const growths = await growthsOf(jobs, sides.ours, measure)
    const theirs: [string, Samples][] = []
    for (const [{ kind, label }, store] of sides.others) {
      if (kind === 'etcd' && !runsOnEtcd(jobs)) continue
      theirs.push([label, await measure(store).catch(failedOn(label))])
    }
    return jobs.map(({ name }, i) => ({
      name,
      growth: growths[i]!,
      others: Object.fromEntries(theirs.map(([label, samples]) => [label, samples[name]!])),
      faults: faultsOf(growths[i]!),
    }))
  } catch (error) {
    return jobs.map(({ name }) => ({ name, others: {}, faults: [(error as Error).message] }))
  }
}

async function growthsOf(
  jobs: readonly Job[],
  stores: Sides['ours'],
  measure: Measure,
): Promise<Growth[]> {
  const kinds: StoreKind[] = ['usual', 'large']
  if (jobs.some(({ reach }) => reach === 'part')) kinds.push('crowded')
  const best: Record<StoreKind, Samples> = { usual: {}, large: {}, crowded: {} }
  for (let attempt = 1; ; attempt++) {
    for (const kind of kinds) {
      const samples = await measure(stores[kind]).catch(failedOn(`the ${kind} store`))
      for (const { name } of jobs) best[kind][name] = cheapest(samples[name]!, best[kind][name])
    }
    const growths = jobs.map(({ name, reach }) => ({
      reach,
      usual: best.usual[name]!,
      large: best.large[name]!,
      crowded: reach === 'part' ? best.crowded[name] : undefined,
    }))
    if (attempt === ATTEMPTS || growths.flatMap(faultsOf).length === 0) return growths
  }
}

function failedOn(place: string): (cause: Error) => never {
  return (cause) => {
    throw new Error(`failed on ${place}: ${cause.message}`, { cause })
  }
}

function inWorker(order: Order): Promise<Samples> {
  return new Promise((resolve, reject) => {
    const timeout = LIMIT_MS + LIMIT_MS_PER_KEY * order.store.sizes.flat
    const settings = { env: environment, timeout }
    const args = [WORKER, JSON.stringify(order)]
    const child = execFile(process.execPath, args, settings, (error, stdout, stderr) => {
      process.off('exit', stop)
      if (error === null) resolve(JSON.parse(stdout))
      else reject(new Error(error.killed ? 'it ran out of time' : stderr.trim()))
    })
    const stop = (): void => void child.kill()
    process.on('exit', stop)
  })
}
