/** Lists the slow requests of all members, and where their time went. */

import type { MemberView } from '../../server/member-view.ts'
import type { SlowRequest } from '../../server/monitoring/slow-requests.ts'
import type { SlowResponse } from '../api-types.ts'

export async function viewSlow(view: MemberView): Promise<SlowResponse> {
  const { applier, raftNode, reports, wallMs } = view
  const members = await Promise.all(
    applier.membership.members.map(async ({ id, name }) => {
      const json = (await reports.with(id, 'withSlowRequests'))?.slowRequests
      const member = name || id
      const nowMs = wallMs()
      const requests = json ? (JSON.parse(json) as SlowRequest[]) : undefined
      const calls = requests?.map(({ ageMs, ...call }) => ({
        ...call,
        member,
        time: nowMs - ageMs,
      }))
      return { member, calls }
    }),
  )
  return {
    memberId: raftNode.status().id,
    calls: members.flatMap(({ calls }) => calls ?? []).sort((a, b) => b.time - a.time),
    missing: members.flatMap(({ member, calls }) => (calls ? [] : member)),
  }
}
