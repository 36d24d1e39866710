/**
 * `npm run sim:mutants`: tests that the simulator finds bugs. Each mutant is a separate build of
 * the server with one known bug, and some schedule must catch it, or else the test that it names.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { MUTANTS } from './catalogue.ts'
import { tryDirected } from './directed-trial.ts'
import type { Mutant } from './mutant.ts'
import { tryMutant, type Outcome } from './trial.ts'

const QUICK = 300
/** The seed that last caught each mutant, by its name. */
const SEEDS = path.resolve(
  fileURLToPath(new URL('../../../../..', import.meta.url)),
  'test/sim/mutants/seeds.json',
)

const HELP = `npm run sim:mutants                          run all, and update test/sim/mutants/seeds.json
npm run sim:mutants -- forgotten-vote        run these, and update their seeds
npm run sim:mutants -- --quick               at most 300 schedules each; keep the seeds as they are
npm run sim:mutants -- --keep-seeds          keep the seeds as they are

  --schedules N    the most schedules per mutant (default 2000)
  --from SEED      the first seed (default: the one in seeds.json, then 1);
                   also runs schedules for a mutant that names a test
  --workers N      mutants at a time (default: cores minus one)
Exit code 1 if a mutant survives.`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: 'boolean', default: false },
    schedules: { type: 'string', default: '2000' },
    from: { type: 'string' },
    workers: { type: 'string' },
    'keep-seeds': { type: 'boolean', default: false },
    // The option's names in earlier releases.
    'keep-page': { type: 'boolean', default: false },
    'keep-readme': { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

function wanted(): readonly Mutant[] {
  const unknown = positionals.filter((name) => !MUTANTS.some((mutant) => mutant.name === name))
  if (unknown.length > 0) throw new Error(`there is no mutant ${unknown.join(', ')}`)
  if (positionals.length === 0) return MUTANTS
  return MUTANTS.filter(({ name }) => positionals.includes(name))
}

function sentenceOf(outcome: Outcome): string {
  if (outcome.type === 'survived') return `SURVIVES ${outcome.schedules} schedules`
  if (outcome.type !== 'caught') {
    const verdict = outcome.type === 'caught-by-test' ? 'fails' : 'SURVIVES'
    return `${verdict} its test: ${outcome.test.name}`
  }
  const { by, schedules, seed, profile, sentence } = outcome
  return `${by} after ${schedules} (seed ${seed}, ${profile}): ${sentence.slice(0, 160)}`
}

async function tryAll(
  mutants: readonly Mutant[],
  workers: number,
): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = new Map<string, Outcome>()
  const waiting = [...mutants]
  const isKept = values['keep-seeds'] || values['keep-page'] || values['keep-readme']
  const isWritten = !values.quick && !isKept
  const schedulesMax = values.quick ? QUICK : Number(values.schedules)
  const seeds = readSeeds()
  const work = async (): Promise<void> => {
    for (;;) {
      const mutant = waiting.shift()
      if (mutant === undefined) return
      const startMs = performance.now()
      const knownSeed = values.from === undefined ? seeds[mutant.name] : undefined
      const outcome =
        mutant.test !== undefined && values.from === undefined
          ? await tryDirected(mutant.name, mutant.test)
          : await tryMutant(mutant, { from: Number(values.from ?? 1), knownSeed, schedulesMax })
      const tookS = Math.round((performance.now() - startMs) / 1000)
      outcomes.set(mutant.name, outcome)
      if (isWritten && outcome.type === 'caught') saveSeed(mutant.name, outcome.seed)
      print(`${mutant.name} [${tookS} s] ${sentenceOf(outcome)}`)
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
  return outcomes
}

function readSeeds(): Readonly<Record<string, number>> {
  return JSON.parse(readFileSync(SEEDS, 'utf8')) as Record<string, number>
}

/** Writes at once, so that an interrupted run keeps its results. */
function saveSeed(name: string, seed: number): void {
  const seeds = { ...readSeeds(), [name]: seed }
  writeFileSync(SEEDS, `${JSON.stringify(seeds, Object.keys(seeds).sort(), 2)}\n`)
}

function summary(mutants: readonly Mutant[], outcomes: ReadonlyMap<string, Outcome>): string {
  const all = mutants.flatMap(({ name }) => outcomes.get(name) ?? [])
  const counts = all
    .flatMap((outcome) => (outcome.type === 'caught' ? [outcome.schedules] : []))
    .sort((a, b) => a - b)
  const median = counts[Math.floor(counts.length / 2)] ?? 0
  const byTests = all.filter(({ type }) => type === 'caught-by-test').length
  return `${counts.length + byTests} of ${all.length} caught, ${byTests} by their tests, the median of the others after ${median} schedules`
}

if (values.help) {
  print(HELP)
  process.exit(0)
}
const mutants = wanted()
const workers = Number(values.workers ?? Math.max(1, availableParallelism() - 1))
const outcomes = await tryAll(mutants, workers)
print(summary(mutants, outcomes))
const holes = mutants.filter(({ name }) => outcomes.get(name)?.type.startsWith('survived'))
if (holes.length > 0) {
  print(`survivors: ${holes.map(({ name }) => name).join(', ')}`)
  process.exitCode = 1
}
