import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { SnapshotFile } from '../../../src/server/etcd-files/snapshot-file.ts'

const MIB = 2 ** 20
const PAGE_BYTES = 4096

test('the pages on the way down a deep tree hold at most a megabyte, and adjacent ones share a read', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'db'), Buffer.alloc(8 * MIB))
  const file = new SnapshotFile(join(folder, 'db'))
  onTestFinished(() => file.close())
  const buffers = [6, 5, 4, 3, 2, 1, 0].map((mib) => file.read(mib * MIB, PAGE_BYTES).buffer)
  expect(buffers.reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThanOrEqual(MIB)
  expect(file.read(PAGE_BYTES, PAGE_BYTES).buffer).toBe(buffers.at(-1))
})
