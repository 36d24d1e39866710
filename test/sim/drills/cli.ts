/** `npm run sim -- drills`: runs any number of backup drills, or checks that they find known faults. */

import { parseArgs } from 'node:util'
import { mutatedBuild } from '../mutants/mutated-build.ts'
import { runBackupDrill } from './backup-drill.ts'
import { BACKUP_MUTANTS } from './backup-mutants.ts'

const HELP = `npm run sim -- drills [options]

  --count N      the number of drills (default 100)
  --from SEED    the first seed (default 1)
  --seed SEED    run one drill, and print its events
  --mutants      put each known fault back, and run drills until one finds it
Exit code 1 if a drill fails, or a mutant survives.`

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '100' },
    from: { type: 'string', default: '1' },
    seed: { type: 'string' },
    mutants: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
const first = Number(values.seed ?? values.from)
const count = values.seed === undefined ? Number(values.count) : 1
const seeds = Array.from({ length: count }, (_, index) => first + index)

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

async function runDrills(): Promise<boolean> {
  const totals: Record<string, number> = { drills: count, failed: 0 }
  for (const seed of seeds) {
    const { problem, days, counts, log } = await runBackupDrill(seed)
    if (values.seed !== undefined) log.forEach(print)
    if (problem !== undefined) print(`seed ${seed}, day ${days}: ${problem}`)
    for (const [name, amount] of Object.entries({ days, failed: problem ? 1 : 0, ...counts })) {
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
  for (const mutant of BACKUP_MUTANTS) {
    const build = mutatedBuild(mutant)
    try {
      const url = build.locate(new URL('backup-drill.js', import.meta.url))
      const mutated = (await import(url.href)) as { runBackupDrill: typeof runBackupDrill }
      let caught: string | undefined
      for (const seed of [mutant.seed, ...seeds]) {
        const { problem } = await mutated.runBackupDrill(seed)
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
