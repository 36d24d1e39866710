/** The texts of the Live page. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  livePrefix: ['Prefix to watch', '监视前缀'],
  pause: ['Pause', '暂停'],
  resume: ['Resume', '继续'],
  filter: ['Filter', '筛选'],
  waiting: ['Waiting for changes…', '等待变更……'],
  rate: ['{rate} {rate|change|changes}/s', '每秒 {rate} 次变更'],
  unseen: ['{count} new {count|change|changes} while paused', '暂停后又有 {count} 次变更'],
  unseenAndMore: [
    '{count} new {count|change|changes} while paused, and others that were not kept',
    '暂停后又有 {count} 次变更，另有部分变更未保留',
  ],
  droppedGap: [
    'Changes are missing here, because this page keeps only the latest ones.',
    '此处缺少部分变更，因为本页只保留最新的变更。',
  ],
  skippedGap: [
    'Changes were skipped here, because there were too many to catch up with.',
    '此处跳过了部分变更，因为数量过多，无法全部补上。',
  ],
  compactedGap: [
    'Changes may be missing here, because the server no longer has that history.',
    '此处可能缺少部分变更，因为服务器已不再保留这段历史。',
  ],
  deleted: ['deleted', '已删除'],
  everyKey: ['every key', '所有键'],
  filterHelp: ['text in the key or the value', '键或值中的文字'],
  notWatchable: [
    'Your roles do not let you read everything below this prefix.',
    '您的角色不允许读取此前缀下的全部内容。',
  ],
})
