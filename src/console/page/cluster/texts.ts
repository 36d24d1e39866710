/** The texts of the pages about members and their requests. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  folder: ['Folder', '文件夹'],
  member: ['Member', '成员'],
  role: ['Role', '角色'],
  leader: ['leader', '领导者'],
  follower: ['follower', '跟随者'],
  candidate: ['candidate', '候选者'],
  'pre-candidate': ['candidate', '候选者'],
  notReachable: ['unreachable', '无法连接'],
  term: ['Term', '任期'],
  commit: ['Committed', '已提交'],
  applied: ['Applied', '已应用'],
  logRange: ['Log', '日志'],
  match: ['Match index', '已有'],
  next: ['Next index', '下一条'],
  inFlight: ['In flight', '传输中'],
  state: ['State', '状态'],
  paused: ['paused', '暂停'],
  sent: ['{sent} of {total} sent', '已发送 {sent}，共 {total}'],
  onlyLeader: ['Follower progress is shown on the leader:', '各跟随者的进度只有领导者知道：'],
  raftHelp: [
    'The numbers are Raft log indexes. An entry is committed once a majority has it on disk.',
    'Raft 日志的索引。多数成员写入磁盘后，条目即为已提交。',
  ],
  slowHelp: [
    'Recent slow requests on this member, and where their time went. --warning-unary-request-duration sets the threshold.',
    '在此成员上耗时过长的最近请求，以及时间花在哪里。--warning-unary-request-duration 决定何为过长。',
  ],
  nothingSlow: ['No slow requests.', '没有慢请求。'],
  noLeaderStage: ['no leader', '没有领导者'],
  leaderStage: ['at the leader', '在领导者处'],
  queueStage: ['queued', '排队'],
  diskStage: ['disk', '磁盘'],
  majorityStage: ['waiting for a quorum', '等待多数成员'],
  workStage: ['applying or reading', '存储操作'],
  elections: ['Elections', '选举'],
  leads: ['{name} became leader in term {term}', '{name} 领导任期 {term}'],
  startedReason: ['First leader since this member started.', '此成员启动后的第一任。'],
  unreachableReason: ['The previous leader was unreachable.', '前任领导者无法连接。'],
  resignedReason: [
    'This member transferred leadership or lost its quorum.',
    '此成员曾是领导者，已移交或失去多数。',
  ],
  replacedReason: [
    'The previous leader transferred leadership or was too slow.',
    '前任领导者移交了领导权，或响应太慢。',
  ],
  without: ['No leader for {ms} ms.', '{ms} 毫秒没有领导者。'],
  lastChanges: ['Last {count} {count|change|changes}', '最近 {count} 次变更'],
  changes: ['Changes', '变更'],
  largestValues: ['Largest values', '最大的值'],
  bytes: ['Bytes', '字节'],
})
