/** Reports each member's memory against its limit. */

import type { MemoryReport } from '../../codec/generated/quoratepb.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { MemberMemory, MemoryResponse } from '../api-types.ts'

export async function viewMemory({ applier, reports, time }: MemberView): Promise<MemoryResponse> {
  const entries = await Promise.all(
    applier.membership.members.map(async ({ id }) => {
      const report = (await reports.withMemory(id))?.memory
      return [id, report && divided(report)] as const
    }),
  )
  return { time: time.nowMs(), members: Object.fromEntries(entries) }
}

/** The estimates may exceed the measurement. An embedded server has only the estimates. */
function divided({ processBytes, ...parts }: MemoryReport): MemberMemory {
  const knownBytes = parts.keyBytes + parts.clientBytes + parts.cacheBytes
  const usedBytes = processBytes || knownBytes
  return { ...parts, usedBytes, otherBytes: Math.max(0, usedBytes - knownBytes) }
}
