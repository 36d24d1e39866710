import { expect, test } from 'vitest'
import type { MemberNote } from '../../../src/backup/member-notes.ts'
import { DEFAULT_TOKEN, hasSigned } from '../../../src/recovery/repository/signature.ts'

const signatureAt = (url: string) => ({ token: DEFAULT_TOKEN, peerUrls: [url] })

test.each([
  ['http://[fd00:0:0:0:0:0:0:1]:2380', 'http://[fd00::1]:2380', true],
  ['http://N1.example:2380', 'http://n1.example:2380', true],
  ['http://[fd00::1]:2380', 'http://[fd00::1]:2381', false],
])('a note signed at %s belongs to the member at %s: %s', (recorded, own, isOwn) => {
  const note = { signature: signatureAt(recorded) } as Partial<MemberNote> as MemberNote
  expect(hasSigned([note], signatureAt(own))).toBe(isOwn)
})
