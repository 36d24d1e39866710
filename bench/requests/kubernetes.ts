/**
 * kubernetes: measures the load that a new Kubernetes API server puts on its store while it creates
 * and maintains its own objects, with no other clients.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { ApiServer } from '../../test/interop/kubernetes/api-server.ts'
import { findProgram } from '../../test/support/programs/programs.ts'
import type { Options } from '../options.ts'
import type { Target } from '../servers/server-process.ts'
import { fixed, median, table } from '../report/table.ts'
import { inTurns, withServer } from '../turns.ts'

export interface KubernetesSample {
  readonly target: string
  readonly round: number
  readonly cpuSeconds: number
  readonly rssBytes: number
}

/** Returns no samples if there is no API server. */
export async function benchKubernetes(
  targets: readonly Target[],
  options: Options,
): Promise<KubernetesSample[]> {
  const found = findProgram('kube-apiserver')
  if (!found.ok) {
    console.error(`${found.reason}: "npm run test:install" installs it`)
    return []
  }
  const program = found.program.path
  return inTurns(targets, options, async (target, round) => {
    const sample = { target: target.label, round, ...(await measure(target, program, options)) }
    console.error(`round ${round}  ${target.label}: ${fixed(sample.cpuSeconds, 2)} s`)
    return [sample]
  })
}

async function measure(
  target: Target,
  program: string,
  { dataDir, seconds }: Options,
): Promise<Pick<KubernetesSample, 'cpuSeconds' | 'rssBytes'>> {
  return withServer(target, { dataDir }, async (server) => {
    const over = sleep(seconds * 1000)
    const apiServer = await ApiServer.start(program, [`http://${server.host}:${server.port}`])
    await over
    const { cpuSeconds, rssBytes } = server.usage()
    await apiServer.stop()
    return { cpuSeconds, rssBytes }
  })
}

export function kubernetesTable(
  targets: readonly Target[],
  samples: readonly KubernetesSample[],
): string {
  const rows = targets.map(({ label }) => {
    const own = samples.filter((it) => it.target === label)
    const cpuSeconds = median(own.map((it) => it.cpuSeconds))
    return [label, fixed(cpuSeconds, 2), fixed(median(own.map((it) => it.rssBytes)) / 2 ** 20, 0)]
  })
  return table(['server', 'CPU s', 'RSS MiB'], rows, { names: 1 })
}
