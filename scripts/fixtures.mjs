/**
 * `npm run fixtures`: records the fixtures of a release, or of etcd. See test/fixtures/README.md.
 */

import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CACHE } from './programs/search-path.mjs'
import { checkNode, ensurePackages, fail, ROOT } from './setup.mjs'

const USUAL = ['release-data', 'recovery-data', 'member-data']
const ON_REQUEST = ['compacted-data', 'poisoned-data']

checkNode()
ensurePackages(true)
const { Argument, Command } = await import('commander')
const program = new Command('npm run fixtures --')
program
  .command('release')
  .description('build a release of Quorate, and record it')
  .argument('<commit>', "the release's commit")
  .addArgument(new Argument('[recorders...]').choices([...USUAL, ...ON_REQUEST]).default(USUAL))
  .option('--as <version>', 'the version, if not the one in its package.json')
  .action((commit, names, { as }) => record(names, { release: buildRelease(commit, as) }))
program
  .command('etcd')
  .description('record a data directory of the etcd in PATH')
  .action(() => record(['etcd-data'], {}))
await program.parseAsync()

function buildRelease(name, version) {
  const found = spawnSync('git', ['rev-parse', '--verify', `${name}^{commit}`], { cwd: ROOT })
  if (found.status !== 0) fail(`this clone has no commit ${name}`)
  const commit = String(found.stdout).trim()
  const folder = join(CACHE, `release-${commit.slice(0, 8)}`)
  const builder = join(ROOT, 'scripts', 'old-build.mjs')
  execFileSync(process.execPath, [builder, commit, folder], { stdio: 'inherit' })
  return {
    program: join(folder, 'dist', 'server', 'index.js'),
    version: version ?? JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version,
  }
}

/** Vitest sets the exit code. */
async function record(names, provide) {
  const { startVitest } = await import('vitest/node')
  const config = 'test/fixtures/recorders/vitest.config.ts'
  const files = names.map((name) => `${name}.recorder.ts`)
  const vitest = await startVitest('test', files, { root: ROOT, config, run: true, provide })
  await vitest.exit()
}
