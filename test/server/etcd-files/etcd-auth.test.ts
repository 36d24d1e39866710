import { describe, expect, it } from 'vitest'
import type { AuthState, Permission } from '../../../src/auth/auth-state.ts'
import type { Key } from '../../../src/base/key.ts'
import {
  authRecords,
  readAuth,
  roleRecord,
  userRecord,
} from '../../../src/server/etcd-files/etcd-auth.ts'

const permission = (type: Permission['type'], key: string, rangeEnd: string): Permission => {
  return { type, key: key as Key, rangeEnd: rangeEnd as Key }
}

const STATE: AuthState = {
  enabled: true,
  revision: 9,
  users: [
    { name: 'jürgen', passwordHash: '', noPassword: true, roles: [], credentialRevision: 9 },
    {
      name: 'root',
      passwordHash: '$2a$10$abc',
      noPassword: false,
      roles: ['r', 'root'],
      credentialRevision: 9,
    },
  ],
  roles: [
    {
      name: 'r',
      permissions: [
        permission('read', 'a', ''),
        permission('write', 'b', 'c'),
        permission('read-write', '\xff', '\0'),
      ],
    },
  ],
}

describe('users, roles and permissions', () => {
  it("survive a round trip through etcd's records", () => {
    const { users, roles } = STATE
    expect(readAuth(authRecords(STATE), users.map(userRecord), roles.map(roleRecord))).toEqual(
      STATE,
    )
  })

  it('come out empty from an etcd database that never had any', () => {
    expect(readAuth([], [], [])).toEqual({ enabled: false, revision: 1, users: [], roles: [] })
  })
})
