/** Runs etcd's TestRobustnessExploratory on real processes, one scenario at a time. */

import { mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { etcdPrograms } from '../../etcd-sources.ts'
import { runGoTests, writeEtcdScript } from '../../go-tests.ts'
import type { Options, Part, Result } from '../../proof.ts'
import { instrumentedServer } from './instrumented-server.ts'
import { readRun, TEST } from './run-verdict.ts'
import { builtSuite } from './suite.ts'

const TRAFFIC = [
  'EtcdHighTraffic',
  'EtcdTrafficDeleteLeases',
  'KubernetesHighTraffic',
  'KubernetesLowTraffic',
]
const CLUSTERS = ['ClusterOfSize1', 'ClusterOfSize3']
const SCENARIOS = TRAFFIC.flatMap((traffic) => CLUSTERS.map((cluster) => `${traffic}/${cluster}`))
/** The fault and the linearization may each take a minute. */
const RUN_LIMIT_MS = 4 * 60_000

/** `only` selects scenarios, or faults if it matches no scenario. */
function selection(only: RegExp | undefined): { scenarios: string[]; faults: string } {
  const scenarios = SCENARIOS.filter((name) => only?.test(name) ?? true)
  if (scenarios.length > 0) return { scenarios, faults: '' }
  return { scenarios: SCENARIOS, faults: only?.source ?? '' }
}

async function* runScenarios(server: readonly string[], options: Options): AsyncIterable<Result> {
  const { count, from, only, folder } = options
  const suite = builtSuite()
  const bin = join(folder, 'bin')
  writeEtcdScript(bin, server)
  symlinkSync(join(etcdPrograms(), 'etcdctl'), join(bin, 'etcdctl'))
  const { scenarios, faults } = selection(only)
  const faultsRun = new Map<string | undefined, string[]>()
  for (let run = from; run < from + count; run++) {
    const scenario = scenarios[(run - 1) % scenarios.length] ?? ''
    const [traffic, cluster] = scenario.split('/')
    const earlier = faultsRun.get(cluster) ?? []
    const scratch = join(folder, 'scratch')
    const report = join(folder, `${run}`)
    mkdirSync(scratch)
    const flags = [`-test.run=^${TEST}$/^${traffic}$/^${cluster}$`, `--bin-dir=${bin}`]
    const output = await runGoTests(suite.program, flags, {
      cwd: suite.folder,
      log: join(folder, `${run}.log`),
      limitMs: RUN_LIMIT_MS,
      env: {
        TMPDIR: scratch,
        RESULTS_DIR: report,
        // Includes the members' logs in the output.
        EXPECT_DEBUG: '1',
        QUORATE_FAULTS_ALLOWED: faults,
        QUORATE_FAULTS_RUN: earlier.join(','),
      },
    })
    rmSync(scratch, { recursive: true })
    const { fault, ...result } = readRun(output)
    faultsRun.set(cluster, [...earlier, fault])
    if (result.verdict === 'passed') rmSync(report, { recursive: true })
    yield { name: `${run} ${scenario} ${fault}`.trimEnd(), ...result }
  }
}

export const PROCESS_PARTS: readonly Part[] = [
  {
    name: 'processes',
    about: "etcd's traffic, faults and validators on clusters of real processes",
    count: 200,
    run: (options) => runScenarios(instrumentedServer(join(options.folder, 'build')), options),
  },
  {
    name: 'etcd',
    about: 'control: etcd passes the same suite',
    count: SCENARIOS.length,
    run: (options) => runScenarios([builtSuite().etcd], options),
  },
]
