/** The texts of the History page. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  more: ['more', '更多'],
  revision: ['revision {revision}', '修订版本 {revision}'],
  leased: ['lease {lease}', '租约 {lease}'],
  saved: ['Saved at revision {revision}.', '已保存，修订版本 {revision}。'],
  existsAlready: ['This key already exists.', '这个键已经存在。'],
  openIt: ['Open', '打开它'],
  sameValue: ['The value is unchanged.', '值没有变化。'],
  emptyValue: ['The value is empty.', '值为空。'],
  linesFolded: ['… {count} unchanged {count|line|lines}', '…… {count} 行未变'],
  folder: ['Folder', '文件夹'],
  noHistory: ['No changes found.', '没有任何记录。'],
  pickHistory: ['Key or prefix', '查看一个键，或同一前缀下所有键的过去：'],
  exactKey: ['Exact key only', '仅此键'],
  show: ['Show', '显示'],
  deletedAt: ['deleted', '已删除'],
  createdAt: ['created', '已创建'],
  changedAt: ['changed', '已修改'],
  restore: ['Restore', '恢复此值'],
  restoreAll: ['Restore all {count} deleted keys', '恢复全部 {count} 个已删除的键'],
  restored: ['Restored at revision {revision}.', '已恢复，修订版本 {revision}。'],
  isCurrent: ['current', '当前'],
  compacted: [
    'History before revision {revision} has been compacted.',
    '早于修订版本 {revision} 的历史已被压缩清除。',
  ],
  startOfHistory: ['No earlier changes.', '没有更早的记录。'],
  unknownValue: ['This value is no longer available.', '该值已无从得知。'],
  imported: ['Wrote {count} {count|key|keys}.', '已写入 {count} 个键。'],
})
