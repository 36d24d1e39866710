/** The texts of the Keys page. */

import { language, translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  browse: ['Find keys', '查找键'],
  searchKeys: ['Search key names', '搜索键名'],
  inValues: ['Also search values', '同时搜索值'],
  resultsFor: ['Keys that match “{text}”', '与“{text}”匹配的键'],
  looking: ['{looked} {looked|key|keys} scanned so far…', '已检查 {looked} 个键……'],
  found: ['{count} found', '找到 {count} 个'],
  foundSoFar: ['{count} found so far', '目前找到 {count} 个'],
  continue: ['Continue', '继续'],
  more: ['more', '更多'],
  toStart: ['back to the start', '回到开头'],

  noKeys: ['No keys yet.', '还没有任何键。'],
  emptyFolder: ['This folder has no keys.', '此文件夹中没有键。'],
  noReadableKeys: ['There are no keys here that you may read.', '这里没有您可以读取的键。'],
  readableCount: ['{count} {count|key|keys} that you may read', '{count} 个您可以读取的键'],
  asItWas: ['As it was', '过去的样子'],
  changed: ['Changed', '修改时间'],
  changedBy: ['By', '修改者'],
  leasedMark: ['leased', '有租约'],
  empty: ['empty', '空'],
  binary: ['binary, {size}', '二进制，{size}'],
  firstPage: ['First page', '第一页'],
  previousPage: ['Previous', '上一页'],
  nextPage: ['Next', '下一页'],

  goBack: ['Go back one step', '后退一步'],
  toTable: ['Move to the table', '转到表格'],
  hintMove: ['move', '移动'],
  hintOpen: ['open', '打开'],
  hintEdit: ['edit', '编辑'],
  hintSearch: ['search', '搜索'],
  hintReview: ['review', '查看改动'],
  hintSave: ['save', '保存'],
  hintBack: ['back', '返回'],

  changedAgo: ['changed', '修改于'],
  changedAgoBy: ['changed by {user}', '由 {user} 修改于'],
  revision: ['revision {revision}', '修订版本 {revision}'],
  created: ['created at revision {revision}', '创建于修订版本 {revision}'],
  version: ['version {version}', '第 {version} 版'],
  leased: ['lease {lease}', '租约 {lease}'],
  noSuchKey: ['This key does not exist.', '没有这个键。'],
  createIt: ['Create it', '创建它'],
  lastValues: ['View its history', '查看它以前的值'],
  showAll: ['Show all', '显示全部'],
  json: ['JSON', 'JSON'],
  yaml: ['YAML', 'YAML'],
  text: ['Text', '文本'],
  hex: ['Hex', '十六进制'],
  noText: ['This value is binary and cannot be edited here.', '这个值不是文本，不能在此修改。'],

  edit: ['Edit', '编辑'],
  valueOf: ['Value of {key}', '{key} 的值'],
  review: ['Review changes', '查看改动'],
  back: ['Back to editing', '返回编辑'],
  saving: ['Saving…', '正在保存……'],
  saveAnyway: ['Save anyway', '仍然保存'],
  saved: ['Saved {key}.', '已保存 {key}。'],
  broken: ['This value is not valid {syntax}: {problem}', '此值不是有效的 {syntax}：{problem}'],
  mayNotWrite: ['You may not write this key.', '您无权写入这个键。'],
  newKey: ['New key', '新建键'],
  create: ['Create', '创建'],
  createAnyway: ['Create anyway', '仍然创建'],
  outerBlank: [
    'A part of this name starts or ends with a blank: {key}',
    '此名称的某一部分以空白开头或结尾：{key}',
  ],
  createdKey: ['Created {key}.', '已创建 {key}。'],
  existsAlready: ['This key already exists.', '这个键已经存在。'],
  openIt: ['Open', '打开它'],

  draft: ['draft', '草稿'],
  drafts: ['Unsaved drafts', '未保存的草稿'],
  newDraft: ['{name} (new)', '{name}（新建）'],
  hasDraft: ['You have an unsaved draft of this key.', '这个键有您未保存的草稿。'],
  continueEditing: ['Continue editing', '继续编辑'],
  discard: ['Discard', '放弃'],
  discardMine: ['Discard my changes', '放弃我的改动'],
  draftAtRisk: [
    'The browser has no room to store this draft. Save or copy it before you reload the page.',
    '浏览器没有空间存放此草稿。刷新页面前，请先保存或复制它。',
  ],

  changedMeanwhile: [
    'Someone else changed this key. You started at revision {base}, and it is now at {revision}:',
    '您从修订版本 {base} 开始编辑，其他人已把这个键改到修订版本 {revision}：',
  ],
  changedTo: ['Not saved. Someone else changed this key to', '未保存。其他人已把这个键改为'],
  compare: ['Compare', '比较'],
  rewritten: [
    'Not saved: someone else has just written the same value again. Try again.',
    '未保存：其他人刚刚重新写入了相同的值。请重试。',
  ],
  deletedMeanwhile: ['Someone else has deleted this key.', '其他人已删除这个键。'],
  leaseEnded: [
    'This key had a lease and is gone. If you create it again, it will never expire.',
    '这个键原有租约，现已不存在。重新创建后，它将永不过期。',
  ],
  yourChange: ['Saving would make this change:', '保存将产生以下改动：'],
  bothChanges: [
    'You changed other lines, so both changes can be saved:',
    '您修改的是其他行，因此双方的改动都可以保存：',
  ],
  keepTheirs: ['Keep their change', '保留对方的改动'],
  saveBoth: ['Save both', '保存双方的改动'],
  overwrite: ['Overwrite', '覆盖'],
  createAgain: ['Create it again', '重新创建'],

  confirmDelete: ['Delete {key}?', '删除 {key} 吗？'],
  deleted: ['Deleted {key}.', '已删除 {key}。'],
  notDeleted: [
    'Not deleted: someone else has just changed this key.',
    '未删除：其他人刚刚修改了这个键。',
  ],
  leasedDeletion: [
    '{count} {count|key belongs|keys belong} to a lease. Undo cannot bring {count|it|them} back.',
    '{count} 个键属于租约，删除后无法撤销。',
  ],
  heldLock: [
    '{name} holds the lock {lock}, and may keep working while another client gets it.',
    '{name} 持有锁 {lock}，在其他客户端获得该锁后仍可能继续工作。',
  ],
  deleteFolder: ['Delete all', '全部删除'],
  confirmDeleteFolder: [
    'Delete {count} {count|key|keys} in {folder}?',
    '删除 {folder} 下的 {count} 个键吗？',
  ],
  typeName: ['Type the folder’s name to confirm', '请输入文件夹名称以确认'],
  deletedKeys: ['Deleted {count} {count|key|keys}.', '已删除 {count} 个键。'],

  export: ['Export', '导出'],
  exportTooLarge: [
    'The console exports at most {count} keys. Export a smaller folder.',
    '控制台最多导出 {count} 个键。请导出较小的文件夹。',
  ],
  import: ['Import', '导入'],
  confirmImport: [
    'Import {count} {count|key|keys} from {file}?',
    '从 {file} 导入 {count} 个键吗？',
  ],
  importOverwrites: [
    'This overwrites {known} existing {known|key|keys}.',
    '这将覆盖 {known} 个已有的键。',
  ],
  importAllNew: ['No existing key is overwritten.', '不会覆盖任何已有的键。'],
  importOutside: [
    '{count} {count|key|keys} in the file {count|is|are} outside {folder}. Keys keep their full names.',
    '文件中有 {count} 个键不在 {folder} 下。键会按完整名称写入。',
  ],
  imported: ['Wrote {count} {count|key|keys}.', '已写入 {count} 个键。'],
  importStopped: [
    'The import stopped after {count} {count|key|keys} because someone else changed one of the keys.',
    '其他人已修改其中某个键。此前已写入 {count} 个键。',
  ],
  importForbidden: [
    'The file contains {key}, which you may not write.',
    '文件中含有您无权写入的 {key}。',
  ],
  importNotText: ['The file is not UTF-8 or UTF-16 text.', '此文件不是 UTF-8 或 UTF-16 文本。'],
  importNotJson: ['The file is not valid JSON: {problem}', '此文件不是有效的 JSON：{problem}'],
  importNotList: [
    'The file must be a list of keys, as Export writes it: [{ "key": "/a", "value": "text" }]',
    '文件必须是键的列表，与导出的格式相同：[{ "key": "/a", "value": "text" }]',
  ],
  importEmpty: ['The file contains no keys.', '文件中没有任何键。'],
  importNoKey: [
    'Entry {position} needs a "key" that is a non-empty string.',
    '第 {position} 项需要非空的字符串 "key"。',
  ],
  importNoValue: [
    'Entry {position} ({key}) needs a "value" that is a string. Put numbers and JSON in quotes.',
    '第 {position} 项（{key}）需要字符串 "value"。请给数字和 JSON 加上引号。',
  ],
  importBadBase64: [
    'Entry {position} ({key}) has invalid "base64".',
    '第 {position} 项（{key}）的 "base64" 无效。',
  ],
  importTwice: ['The file contains {key} more than once.', '文件中 {key} 出现了不止一次。'],
})

/** CodeMirror's own texts, by their English wording. */
const CHINESE_PHRASES = {
  Find: '查找',
  Replace: '替换',
  next: '下一个',
  previous: '上一个',
  all: '全部',
  'match case': '区分大小写',
  regexp: '正则表达式',
  'by word': '全词匹配',
  replace: '替换',
  'replace all': '全部替换',
  close: '关闭',
  'Go to line': '转到行',
  go: '跳转',
  'Fold line': '折叠',
  'Unfold line': '展开',
  unfold: '展开',
  'folded code': '已折叠的内容',
  'Control character': '控制字符',
}

export function codePhrases(): Readonly<Record<string, string>> {
  return language.value === 'zh' ? CHINESE_PHRASES : {}
}
