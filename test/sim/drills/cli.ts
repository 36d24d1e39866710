/** `npm run sim -- drills`: runs any number of drills, or checks that they find known faults. */

import { parseArgs } from 'node:util'
import { mutatedBuild } from '../mutants/mutated-build.ts'
import type * as BackupDrill from './backup-drill.ts'
import { BACKUP_MUTANTS } from './backup-mutants.ts'
import type * as CatchUpDrill from './catch-up-drill.ts'
import { CATCH_UP_MUTANTS } from './catch-up-mutants.ts'
import type * as RecoveryDrill from './recovery/recovery-drill.ts'
import { RECOVERY_MUTANTS } from './recovery/recovery-mutants.ts'

interface Outcome extends Omit<BackupDrill.DrillResult, 'days'> {
  /** The virtual time that has passed, in the unit of its kind. */
  readonly time: number
}

interface DrillKind {
  readonly unit: string
  readonly mutants: typeof BACKUP_MUTANTS
  /** `locate` chooses the real build, or a mutated one. */
  readonly run: (seed: number, locate: (module: URL) => URL) => Promise<Outcome>
}

const BACKUP: DrillKind = {
  unit: 'day',
  mutants: BACKUP_MUTANTS,
  async run(seed, locate) {
    const url = locate(new URL('backup-drill.js', import.meta.url))
    const result = await ((await import(url.href)) as typeof BackupDrill).runBackupDrill(
      seed,
      values.encrypted,
    )
    return { ...result, time: result.days }
  },
}

const RECOVERY: DrillKind = {
  unit: 'second',
  mutants: RECOVERY_MUTANTS,
  async run(seed, locate) {
    const url = locate(new URL('recovery/recovery-drill.js', import.meta.url))
    const result = await ((await import(url.href)) as typeof RecoveryDrill).runRecoveryDrill(
      seed,
      values.encrypted,
    )
    return { ...result, time: result.seconds }
  },
}

const CATCH_UP: DrillKind = {
  unit: 'second',
  mutants: CATCH_UP_MUTANTS,
  async run(seed, locate) {
    const url = locate(new URL('catch-up-drill.js', import.meta.url))
    const result = await ((await import(url.href)) as typeof CatchUpDrill).runCatchUpDrill(seed)
    return { ...result, time: result.seconds }
  },
}

const HELP = `npm run sim -- drills [options]

  --recovery     run recovery drills instead of backup drills
  --catch-up     run catch-up drills, which check --at; they have no key
  --encrypted    give the backups a key, and change it at each disaster
  --count N      the number of drills (default 100)
  --from SEED    the first seed (default 1)
  --seed SEED    run one drill, and print its events
  --mutants      put each known fault back, and run drills until one finds it
Exit code 1 if a drill fails, or a mutant survives.`

const { values } = parseArgs({
  options: {
    recovery: { type: 'boolean', default: false },
    'catch-up': { type: 'boolean', default: false },
    encrypted: { type: 'boolean', default: false },
    count: { type: 'string', default: '100' },
    from: { type: 'string', default: '1' },
    seed: { type: 'string' },
    mutants: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
const kind = values.recovery ? RECOVERY : values['catch-up'] ? CATCH_UP : BACKUP
const first = Number(values.seed ?? values.from)
const count = values.seed === undefined ? Number(values.count) : 1
const seeds = Array.from({ length: count }, (_, index) => first + index)

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

async function runDrills(): Promise<boolean> {
  const totals: Record<string, number> = { drills: count, failed: 0 }
  for (const seed of seeds) {
    const { problem, time, counts, log } = await kind.run(seed, (module) => module)
    if (values.seed !== undefined) log.forEach(print)
    if (problem !== undefined) print(`seed ${seed}, ${kind.unit} ${time}: ${problem}`)
    const amounts = { [`${kind.unit}s`]: time, failed: problem ? 1 : 0, ...counts }
    for (const [name, amount] of Object.entries(amounts)) {
      totals[name] = (totals[name] ?? 0) + amount
    }
  }
  print(
    Object.entries(totals)
      .map(([name, amount]) => `${name} ${amount}`)
      .join(', '),
  )
  return totals['failed'] === 0
}

async function tryMutants(): Promise<boolean> {
  let survivors = 0
  for (const mutant of kind.mutants) {
    const build = mutatedBuild(mutant)
    try {
      let caught: string | undefined
      for (const seed of [mutant.seed, ...seeds]) {
        const { problem } = await kind.run(seed, build.locate)
        if (problem?.startsWith('law ') !== true) continue
        caught = `caught by seed ${seed}, ${problem}`
        break
      }
      if (caught === undefined) survivors++
      print(`${mutant.name}: ${caught ?? `SURVIVES ${count} drills`}`)
    } finally {
      build.remove()
    }
  }
  return survivors === 0
}

if (values.help || !Number.isInteger(first) || !(count > 0)) {
  print(HELP)
  process.exitCode = values.help ? 0 : 2
} else process.exitCode = (await (values.mutants ? tryMutants() : runDrills())) ? 0 : 1
