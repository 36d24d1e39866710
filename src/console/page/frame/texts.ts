/** The texts of the frame around the pages. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  past: ['A folder as it was', '文件夹当时的状态'],
  language: ['中文', 'English'],
  readOnly: ['read-only', '只读'],
  skip: ['Skip to content', '跳到正文'],
  healthy: [
    'Healthy: {leader} is the leader, and all {count} members are reachable.',
    '一切正常：{leader} 是领导者，{count} 个成员全部在线。',
  ],
  healthyAlone: ['Healthy: this is a single-member cluster.', '一切正常：此成员单独提供服务。'],
  noLeader: [
    'No leader: writes are blocked. {reachable} of {count} members {reachable|is|are} reachable from here, and a quorum needs {needed}.',
    '没有领导者，写入在等待。从这里能连到 {count} 个成员中的 {reachable} 个，需要 {needed} 个。',
  ],
  electing: [
    'No leader: an election is in progress, and writes are waiting.',
    '暂时没有领导者：正在选举，写入在等待。',
  ],
  corrupt: [
    'Members disagree about the data (CORRUPT alarm). Requests are rejected until the alarm is cleared.',
    '成员之间数据不一致（CORRUPT 警报）：清除之前不提供服务。',
  ],
  memoryStop: [
    'A member has run out of memory, so writes are rejected. They resume once it has room.',
    '有成员内存耗尽：写入被拒绝。该成员有空间后，写入将自动恢复。',
  ],
  noSpace: [
    'The database is full (NOSPACE alarm), so writes are rejected. Compact (not beyond a revision that you may still revert to), defragment, then disarm the alarm.',
    '数据库已满（NOSPACE 警报）：写入被拒绝。请压缩（不要超过仍需还原到的修订版本）、整理碎片，然后解除警报。',
  ],
  unreachable: [
    'Cannot reach {names} from this member. Writes still work.',
    '从这里连不到 {names}。写入照常。',
  ],
  lastOne: [
    'Cannot reach {names} from this member. Writes still work, but one more failure will stop them.',
    '从这里连不到 {names}。写入照常，但再有一个成员失效就会停止。',
  ],
  slowDisk: [
    'The disk is slowing down writes: a sync took {duration} in the last minute.',
    '写入在等待磁盘：最近一分钟内有一次同步用了 {duration}。',
  ],
  slowThread: [
    'This member stalled for {duration} in the last minute. It is overloaded or short of CPU.',
    '此成员最近一分钟内曾停顿 {duration}：负载过高或 CPU 不足。',
  ],
  nearlyFull: ['The database has used {percent}% of its quota.', '数据库已用掉配额的 {percent}%。'],
  silent: ['This member is not responding.', '此成员没有响应。'],
  logIn: ['Log in', '登录'],
  logOut: ['Log out', '退出'],
  userName: ['User', '用户'],
  password: ['Password', '密码'],
  loginNoLeader: [
    'You cannot log in, because this member has no leader.',
    '此成员没有领导者，因此无法登录。',
  ],
  loginMissing: [
    'There is no connection to {names}. If a majority is lost for good, restart the most current survivor with --force-new-cluster, or restore a backup if that is newer.',
    '无法连接到 {names}。如果多数成员已永久丢失，请用 --force-new-cluster 重启数据最新的幸存成员；如果备份更新，则恢复备份。',
  ],
  loginTimeout: ['The login timed out. Try again in a moment.', '登录超时，请稍后重试。'],
  loginAsked: ['This server requires you to log in.', '此服务器需要登录。'],
  pages: ['Pages', '页面'],
  health: ['Cluster health', '集群状态'],
  switchLanguage: ['Switch language', '切换语言'],
  lightTheme: ['Switch to the light theme', '切换到浅色主题'],
  darkTheme: ['Switch to the dark theme', '切换到深色主题'],
  silentSince: [
    '{name} has not responded since {time}. This is its last known state.',
    '{name} 自 {time} 起没有响应。以下是最后已知的状态。',
  ],
  continueAt: ['Continue on', '改用'],
  sessionExpired: [
    'Your session has expired. Log in to continue where you were.',
    '登录已失效。重新登录后可从原处继续。',
  ],
  lagging: [
    '{names} {count|is|are} far behind the leader. Writes still work.',
    '{names} 明显落后于领导者。写入照常。',
  ],
  backupFailing: ['The backup is failing. Writes still work.', '备份失败。写入照常。'],
  standby: [
    'Standby: this cluster follows another, and rejects writes.',
    '备用集群：正在跟随另一个集群，不接受写入。',
  ],
  standbyInStep: [
    'Standby: at most {seconds} s behind its source. It rejects writes.',
    '备用集群：落后源集群至多 {seconds} 秒，不接受写入。',
  ],
  standbyBehind: [
    'The standby is not known to be up to date with its source.',
    '无法确认备用集群已跟上源集群。',
  ],
  standbyBroken: [
    'The standby is broken: it cannot continue its source’s history.',
    '备用集群已中断：无法接续源集群的历史。',
  ],
  find: ['Search', '搜索'],
  findHelp: ['Find a key, a page, a member or an action', '查找键、页面、成员或操作'],
  searchAll: ['Search names and values for “{text}”', '在键名和值中搜索“{text}”'],
  folder: ['Folder', '文件夹'],
  openMember: ['Open this page on the member', '在该成员上打开此页面'],
  openLeader: ['Open this page on the leader', '在领导者上打开此页面'],
  watchLive: ['Watch {name} live', '实时监视 {name}'],
  whoMayAccess: ['Who may read or write {name}?', '谁可以读写 {name}？'],
  fenced: [
    'Fenced: this cluster accepts no writes, because a standby or a restored cluster replaces it.',
    '已隔离：备用集群或已恢复的集群将取代此集群，因此它不再接受写入。',
  ],
})
