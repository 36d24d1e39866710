/** A lease that Go's client renews, so that a busy test process cannot lose it. */

import { Child } from '../../support/processes/child-process.ts'
import { findEtcdctl, programOf } from '../../support/programs/programs.ts'
import type { Site } from './site.ts'

export async function keptLease(
  site: Site,
  ttlSeconds: number,
): Promise<{ id: string; keeper: Child }> {
  const { ID: id } = await site.source.member(0).ok('Lease.LeaseGrant', { TTL: ttlSeconds })
  const flags = [`--endpoints=${site.sourceUrls}`, ...site.tlsFlags()]
  const args = ['lease', 'keep-alive', BigInt(id).toString(16), ...flags]
  return { id, keeper: site.bed.track(new Child(programOf(findEtcdctl()).path, args)) }
}
