/** `npm run check:release -- [names]`: runs the checks that take hours, one after another. */

import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { releaseChecks } from './release-checks.mjs'
import { fail, ROOT, say } from './setup.mjs'

const USAGE = `Usage: npm run check:release -- [options] [names]

Runs the named checks, or all of them, which takes many hours. It needs root and an idle machine.
It continues after a failure, and exits with 1 if any check failed.

  --list           print each check's name and commands, and run nothing
  --seed <number>  repeat the inputs of an earlier run (default: a random seed)
`
const OPTIONS = {
  list: { type: 'boolean' },
  seed: { type: 'string', default: String(randomInt(1, 100_000)) },
  help: { type: 'boolean', short: 'h' },
}

try {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true })
  if (!/^[1-9]\d{0,4}$/.test(values.seed)) throw new Error('--seed must be from 1 to 99999')
  const all = releaseChecks(Number(values.seed))
  const chosen = positionals.length === 0 ? all : positionals.map((name) => named(all, name))
  if (values.help) process.stdout.write(USAGE)
  else if (values.list) list(chosen)
  else runChecks(chosen, all, values.seed)
} catch (error) {
  fail(error.message)
}

function named(checks, name) {
  const check = checks.find((one) => one.name === name)
  if (check === undefined) throw new Error(`there is no check "${name}"; --list shows them`)
  return check
}

function list(checks) {
  for (const { name, scripts, env } of checks) {
    for (const script of scripts) console.log(`${name.padEnd(12)}${commandLine(script, env)}`)
  }
}

function runChecks(chosen, all, seed) {
  // The chaos runs would leave out the faults of disks, and pass.
  if (process.getuid?.() !== 0) throw new Error('the checks need root; --list shows their commands')
  if (!succeeds('test:install')) process.exit(1)
  const results = new Map()
  for (const check of chosen) {
    const startedMs = performance.now()
    const failed = check.scripts.filter((script) => !succeeds(script, check.env))
    const minutes = Math.ceil((performance.now() - startedMs) / 60_000)
    results.set(check, `${failed.length === 0 ? 'passed' : 'FAILED'} in ${minutes} min`)
    if (failed.length > 0) process.exitCode = 1
  }
  console.log(`\nResults with --seed ${seed}:`)
  for (const check of all) console.log(`${check.name.padEnd(12)}${results.get(check) ?? 'not run'}`)
}

function succeeds(script, env) {
  say(commandLine(script, env))
  const options = { cwd: ROOT, stdio: 'inherit', env: { ...process.env, ...env } }
  return spawnSync('npm', npmArguments(script), options).status === 0
}

function commandLine(script, env = {}) {
  const variables = Object.entries(env).map((entry) => entry.join('='))
  return [...variables, 'npm', ...npmArguments(script)].join(' ')
}

function npmArguments(script) {
  const [name, ...args] = script.split(' ')
  return args.length === 0 ? ['run', name] : ['run', name, '--', ...args]
}
