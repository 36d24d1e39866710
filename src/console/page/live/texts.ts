/** The texts of the Live page. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  folder: ['Folder', '文件夹'],
  deletedAt: ['deleted', '已删除'],
  changedAt: ['changed', '已修改'],
  livePrefix: ['Prefix to watch', '监视前缀'],
  pause: ['Pause', '暂停'],
  resume: ['Resume', '继续'],
  filter: ['Filter', '筛选'],
  waiting: ['Waiting for changes…', '等待变更……'],
  rate: ['{rate} {rate|change|changes}/s', '每秒 {rate} 次变更'],
  unseen: ['{count} new {count|change|changes} while paused', '暂停后又有 {count} 次变更'],
})
