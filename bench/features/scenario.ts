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
import type { Samples } from './sample.ts'
import { Stores, type StoreKind } from './stores.ts'
import { progressLine, type FeatureRow } from './summary.ts'
import { faultsOf, type Growth } from './verdict.ts'
import type { Measurement, Order, Pace } from './worker.ts'

type Measure = (store: Store, pace?: Pace) => Promise<Measurement>

interface Sides {
  readonly ours: Readonly<Record<StoreKind, Store>>
  readonly others: readonly (readonly [Target, Store])[]
}

const WORKER = fileURLToPath(new URL('./worker.js', import.meta.url))
/** A cycle's time limit, and what each key of the store adds to it. */
const LIMIT_MS = 120_000
const LIMIT_MS_PER_KEY = 0.5
/** A row fails only if it exceeds a limit in each of this many measurements. */
const ATTEMPTS = 3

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
      const measure: Measure = (store, pace) => inWorker({ store, cycle, rounds, pace })
      const measured = await rowsOf(jobs, sides, measure)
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
      theirs.push([label, (await measure(store).catch(failedOn(label))).samples])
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

/**
 * Code gets faster with each pass, so all stores get as many passes as the large one. A server's
 * cache of records empties within seconds, so later attempts also space them as far apart.
 */
async function growthsOf(
  jobs: readonly Job[],
  stores: Sides['ours'],
  measure: Measure,
): Promise<Growth[]> {
  const on = (kind: StoreKind, pace?: Pace): Promise<Measurement> =>
    measure(stores[kind], pace).catch(failedOn(`the ${kind} store`))
  const growths: Growth[] = []
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    const large = await on('large')
    const pace = { passes: large.passes, passMs: attempt === 1 ? 0 : large.passMs }
    const usual = await on('usual', pace)
    const crowded = jobs.some(({ reach }) => reach === 'part')
      ? await on('crowded', pace)
      : undefined
    for (const [i, { name, reach, isOffline }] of jobs.entries()) {
      if (hasPassed(growths[i])) continue
      growths[i] = {
        reach,
        isOffline,
        usual: usual.samples[name]!,
        large: large.samples[name]!,
        crowded: reach === 'part' ? crowded?.samples[name] : undefined,
      }
    }
    if (growths.every(hasPassed)) break
  }
  return growths
}

function hasPassed(growth: Growth | undefined): boolean {
  return growth !== undefined && faultsOf(growth).length === 0
}

function failedOn(place: string): (cause: Error) => never {
  return (cause) => {
    throw new Error(`failed on ${place}: ${cause.message}`, { cause })
  }
}

function inWorker(order: Order): Promise<Measurement> {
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
