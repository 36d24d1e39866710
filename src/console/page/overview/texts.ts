/** The texts of the Overview page. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  silent: ['This member is not responding.', '此成员没有响应。'],
  members: ['Members', '成员'],
  member: ['Member', '成员'],
  role: ['Role', '角色'],
  leader: ['leader', '领导者'],
  follower: ['follower', '跟随者'],
  learner: ['learner', '学习者'],
  thisMember: ['this member', '当前应答'],
  lag: ['Lag', '落后'],
  lagEntries: ['{count} {count|entry|entries}', '{count} 条'],
  upToDate: ['up to date', '已同步'],
  roundTrip: ['Round trip', '往返时间'],
  milliseconds: ['{ms} ms', '{ms} 毫秒'],
  address: ['Address', '地址'],
  notReachable: ['unreachable', '无法连接'],
  database: ['Database', '数据库'],
  ofQuota: ['{used} of {quota} in use', '已用 {used}，配额 {quota}'],
  keysAtRevision: ['{keys} at revision {revision}', '{keys}，修订版本 {revision}'],
  lastMinutes: ['Last five minutes on this member', '此成员最近五分钟'],
  writes: ['Writes per second', '每秒写入'],
  reads: ['Reads per second', '每秒读取'],
  sync: ['Slowest disk sync (ms)', '最慢磁盘同步（毫秒）'],
  delay: ['Longest stall (ms)', '最长停顿（毫秒）'],
})
