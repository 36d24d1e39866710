/** Replaces the programs of a cluster one member at a time. */

import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'vitest'
import type { ProcessCluster } from '../../support/processes/cluster.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import type { TestBed } from '../../support/processes/test-bed.ts'
import { programOf, serverCommand, type Found } from '../../support/programs/programs.ts'

interface Step {
  readonly member: ClusterMember
  readonly replace: () => void
}

/** Returns a function that points a member's link at a program, and returns the link's path. */
export function installer(bed: TestBed): (name: string, program: string) => string {
  const links = bed.temporaryDirectory()
  return (name, program) => {
    rmSync(join(links, name), { force: true })
    symlinkSync(program, join(links, name))
    return join(links, name)
  }
}

/** Each member runs a link to its program, so a restart with the same command can change it. */
export async function startRelease(
  bed: TestBed,
  test: TestContext,
  from: Found,
  args: readonly string[] = [],
): Promise<{ cluster: ProcessCluster; steps: Step[] }> {
  const install = installer(bed)
  const old = programOf(from).path
  const cluster = await bed.startCluster({
    test,
    args,
    commandOf: (name) => [process.execPath, install(name, old)],
  })
  const steps = [serverCommand()[1]!, old].flatMap((program) =>
    cluster.members.map((member) => ({ member, replace: () => install(member.name, program) })),
  )
  return { cluster, steps }
}

/** The next member then catches up from this one, so each version leads the other. */
export async function restartAsLeader(
  cluster: ProcessCluster,
  member: ClusterMember,
): Promise<void> {
  member.relaunch()
  await cluster.ready()
  await cluster.moveLeaderTo(member)
}
