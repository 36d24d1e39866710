/** The command line of `npm run prove`. */

import { mkdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { ETCD } from './etcd/suites.ts'
import { KUBERNETES } from './kubernetes/kubernetes.ts'
import { holds, tally, type Options, type Part, type Proof, type Verdict } from './proof.ts'
import { ROBUSTNESS } from './robustness/robustness.ts'
import { TLA } from './tla/tla.ts'

const PROOFS: readonly Proof[] = [ROBUSTNESS, TLA, KUBERNETES, ETCD]

const REPORTS = 'dist-bench/proofs'
const EXIT_FAILED = 1
const EXIT_SKIPPED = 2

type Flags = Partial<Omit<Options, 'folder'>>

function positive(text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new InvalidArgumentError('Expected a positive integer.')
  return Number(text)
}

function pattern(text: string): RegExp {
  try {
    return new RegExp(text)
  } catch {
    throw new InvalidArgumentError('Expected a regular expression.')
  }
}

async function runPart(proof: Proof, part: Part, flags: Flags): Promise<boolean> {
  const title = `${proof.name} ${part.name}`
  const folder = join(REPORTS, `${proof.name}-${part.name}`)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  console.log(`${title}: ${part.about}`)
  const { count = part.count ?? 1, from = 1, only } = flags
  const verdicts: Verdict[] = []
  for await (const result of part.run({ count, from, only, folder: resolve(folder) })) {
    verdicts.push(result.verdict)
    const detail = result.detail === undefined ? '' : `: ${result.detail}`
    console.log(`  ${result.verdict.padEnd(9)} ${result.name}${detail}`)
  }
  const isHeld = holds(part, verdicts)
  console.log(`${title}: ${isHeld ? 'ok' : 'FAILED'}: ${tally(verdicts)} (logs in ${folder})\n`)
  return isHeld
}

async function prove(proof: Proof, names: readonly string[], flags: Flags): Promise<void> {
  const known = proof.parts.map(({ name }) => name)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) program.error(`error: no part "${unknown}"; use ${known.join(', ')}`)
  const missing = proof.needs().flatMap((found) => (found.ok ? [] : [found.reason]))
  if (missing.length > 0) {
    program.error(`${proof.name}: skipped: ${missing.join('; ')}`, { exitCode: EXIT_SKIPPED })
  }
  for (const part of proof.parts) {
    if (names.length > 0 && !names.includes(part.name)) continue
    if (!(await runPart(proof, part, flags))) process.exitCode = EXIT_FAILED
  }
}

const program: Command = new Command('npm run prove --').description(
  "Runs other projects' checkers on Quorate. Exits with 1 if one fails, and 2 if a toolchain is missing.",
)
for (const proof of PROOFS) {
  const parts = proof.parts.map(({ name, about }) => `  ${name.padEnd(12)}${about}`)
  program
    .command(proof.name)
    .summary(`parts: ${proof.parts.map(({ name }) => name).join(', ')}`)
    .argument('[parts...]', 'the parts to run (default: all)')
    .option('--count <number>', 'the number of runs or schedules', positive)
    .option('--from <seed>', 'the first seed (default: 1)', positive)
    .option('--only <pattern>', 'only the tests or planted bugs whose names match', pattern)
    .addHelpText('after', `\nParts:\n${parts.join('\n')}`)
    .action((names: string[], flags: Flags) => prove(proof, names, flags))
}
await program.parseAsync()
