/** The texts of the Locks page. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  leased: ['lease {lease}', '租约 {lease}'],
  queues: ['Locks and elections', '锁与选举'],
  noQueues: ['No locks are held.', '没有人持有锁。'],
  holds: ['holder', '持有'],
  waits: ['waiting', '等待'],
  since: ['since {time}', '自 {time}'],
  leases: ['Leases', '租约'],
  noLeases: ['No leases.', '没有租约。'],
  lease: ['Lease', '租约'],
  left: ['Remaining', '剩余'],
  granted: ['Granted TTL', '时长'],
  seconds: ['{count} s', '{count} 秒'],
  leasesShown: [
    'Showing the {shown} of {count} leases that expire first.',
    '共 {count} 个租约，显示最先到期的 {shown} 个',
  ],
  revoke: ['Revoke', '撤销'],
  confirmRevoke: ['Revoke this lease? This deletes {keys}.', '撤销此租约吗？这将删除 {keys}。'],
})
