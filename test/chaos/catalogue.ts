/** All faults, and the matrix of runs that is built from them. */

import type { Fault } from './ports.ts'
import { ADDRESS_FAULTS } from './edge/address-faults.ts'
import { CLIENT_FAULTS } from './edge/client-faults.ts'
import { LAW_CONTROLS } from './laws/controls.ts'
import { CATCH_UP } from './catch-up.ts'
import { NETWORK_FAULTS } from './network-faults.ts'
import { OPERATOR_FAULTS } from './operator-faults.ts'
import { PROCESS_FAULTS } from './process-faults.ts'
import { DISK_FAULTS } from './rigs/disk-faults.ts'
import { SECURITY_FAULTS } from './security-faults.ts'

export const FAULTS: readonly Fault[] = [
  ...ADDRESS_FAULTS,
  ...CLIENT_FAULTS,
  ...PROCESS_FAULTS,
  ...NETWORK_FAULTS,
  CATCH_UP,
  ...OPERATOR_FAULTS,
  ...SECURITY_FAULTS,
  ...DISK_FAULTS,
  ...LAW_CONTROLS,
]

/** The settings that all runs in one row of the table share. */
export interface Scenario {
  readonly faults: readonly Fault[]
  readonly nodes: number
}

export interface MatrixOptions {
  /** Defaults to 1 and 3. */
  readonly nodes?: number
  /** Fault names. A scenario runs only if all its faults are listed. */
  readonly only?: readonly string[]
  /** Set to false to run only single faults. */
  readonly pairs?: boolean
}

/** Returns a scenario for each fault alone, and for each compatible pair. */
export function matrix(
  faults: readonly Fault[],
  { nodes, only, pairs = true }: MatrixOptions,
): Scenario[] {
  const sizes = nodes === undefined ? [1, 3] : [nodes]
  return sizes.flatMap((size) => {
    const here = faults.filter((fault) => fault.nodes.includes(size))
    const wanted = here.filter(({ name }) => only?.includes(name) ?? true)
    const alone = wanted.map((fault): Scenario => ({ faults: [fault], nodes: size }))
    if (!pairs) return alone
    const two = wanted.flatMap((first, n) =>
      wanted
        .slice(n + 1)
        .filter((second) => canMeet(first, second))
        .map((second): Scenario => ({ faults: [first, second], nodes: size })),
    )
    return [...alone, ...two]
  })
}

/** Returns every fourth scenario for a `text` such as "1/4". */
export function partOf(scenarios: readonly Scenario[], text: string): Scenario[] {
  const [, part = 0, parts = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? []
  if (part < 1 || part > parts) throw new Error(`--part takes a value such as 1/4, not "${text}"`)
  return scenarios.filter((_, n) => n % parts === part - 1)
}

function canMeet(first: Fault, second: Fault): boolean {
  if (first.mustBeCaught !== undefined || second.mustBeCaught !== undefined) return false
  if (first.notWith?.includes(second.name) || second.notWith?.includes(first.name)) return false
  if (first.alone !== undefined && first.alone === second.alone) return false
  return first.rig?.volume === undefined || second.rig?.volume === undefined
}

/** Depends only on the scenario, so that omitting another one changes nothing. */
export function seedOf({ faults, nodes }: Scenario, base: number, run: number): number {
  let hash = base * 1000 + run
  for (const char of `${nodes} ${faults.map(({ name }) => name).join('+')}`) {
    hash = (Math.imul(hash, 31) + char.charCodeAt(0)) | 0
  }
  return hash >>> 0
}

/** Returns the reason why the scenario cannot run on this machine, if there is one. */
export function missing({ faults }: Scenario): string | undefined {
  const missed = faults.flatMap(({ needs = [] }) => needs.map((need) => need()))
  const found = missed.filter((sentence) => sentence !== undefined)
  return found.length === 0 ? undefined : [...new Set(found)].join('; ')
}
