/** Short chaos runs with subjects, under the faults of the edge. */

import { it } from 'vitest'
import { FAULTS, missing } from '../catalogue.ts'
import { ADDRESS_FAULTS } from '../edge/address-faults.ts'
import { CLIENT_FAULTS } from '../edge/client-faults.ts'
import { expectCorrectRun } from '../short-run.ts'

/** CI has time for one fault each of addresses, clients and disks. */
export const SAMPLED_FAULTS = ['dead-address', 'frozen-readers', 'disk-nearly-full']
export const OTHER_FAULTS = [...ADDRESS_FAULTS, ...CLIENT_FAULTS]
  .map(({ name }) => name)
  .filter((name) => !SAMPLED_FAULTS.includes(name))

export function testLawsUnder(names: string[]): void {
  it.for(names)('everybody is served and ends when told to under %s', async (name, { skip }) => {
    const faults = FAULTS.filter((fault) => fault.name === name)
    const nodes = Math.min(...faults.flatMap((fault) => fault.nodes))
    const reason = missing({ faults, nodes })
    skip(reason !== undefined, reason)
    await expectCorrectRun([name], 1, { nodes, hasSubjects: true })
  })
}
