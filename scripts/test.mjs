/**
 * `npm test -- [vitest arguments]`: runs the unit and process tiers, or the named files of any tier.
 * `--tier=NAME` as the first argument runs only that tier. test-setup.mjs prepares the run.
 */

import { checkNode, ensurePackages, say } from './setup.mjs'
import { useShippedNode } from './shipped-node.mjs'

/** The default outside Linux. Most other files need its tools, signals or paths. */
const PORTABLE = ['test/desktop', 'test/embed', 'test/client/library/contract', 'test/config/']

checkNode()
ensurePackages(true)
const args = process.argv.slice(2)
const tier = args[0]?.startsWith('--tier=') ? args.shift().slice('--tier='.length) : undefined
if (tier === 'slow') await useShippedNode()

const { parseCLI } = await import('vitest/node')
const { filter, options } = parseCLI(['vitest', 'run', ...args])
const isChosen = filter.length > 0 || options.project !== undefined
const tiers = tier === undefined ? (isChosen ? [] : ['unit', 'process']) : [tier]
if (process.platform !== 'linux' && tier === undefined && !isChosen) {
  say('running only the tests that do not need Linux; see docs/desktop.md')
  args.unshift(...PORTABLE)
}

// Every Node process would spend 60 ms loading these certificates, and tests use only loopback.
delete process.env.NODE_EXTRA_CA_CERTS
process.argv.splice(2, Infinity, 'run', ...tiers.map((name) => `--project=*${name}`), ...args)
await import('../node_modules/vitest/vitest.mjs')
