/** The texts of the Access page. */

import { translator } from '../language.ts'
import { COMMON } from '../texts.ts'

export const t = translator({
  ...COMMON,
  accessHelp: [
    'Users have roles, and roles have permissions on keys. The root role can do everything.',
    '用户拥有角色，角色拥有对键的权限。root 角色可以做任何事。',
  ],
  users: ['Users', '用户'],
  roles: ['Roles', '角色'],
  permissions: ['Permission', '权限'],
  noRoles: ['no roles', '没有角色'],
  noPermissions: ['no permissions', '没有权限'],
  everything: ['everything', '全部'],
  everyKey: ['every key', '所有键'],
  from: ['{key} and all later keys', '从 {key} 开始的所有键'],
  until: ['from {key} up to but excluding {end}', '{key} 至 {end} 之前'],
  READ: ['read', '读取'],
  WRITE: ['write', '写入'],
  READWRITE: ['read and write', '读写'],
  mayAsk: ['User', '是否允许'],
  mayOn: ['Key', '键'],
  mayYes: ['Allowed by the role {role}.', '允许，来自角色 {role}。'],
  mayNo: ['Not allowed.', '不允许。'],
  ownPermissions: ['Your permissions', '您的权限'],
  addUser: ['Add user', '添加用户'],
  addRole: ['Add role', '添加角色'],
  take: ['Revoke', '收回'],
  grantRole: ['Grant role', '授予角色'],
  grantPermission: ['Grant permission', '授予权限'],
  prefix: ['As a prefix', '以此开头的所有键'],
  remove: ['Remove', '删除'],
  confirmRemove: ['Remove {name}?', '删除 {name} 吗？'],
  password: ['Password', '密码'],
})
