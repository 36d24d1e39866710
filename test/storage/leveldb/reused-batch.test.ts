import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, expect, test } from 'vitest'

import { ReusedBatch } from '../../../src/storage/leveldb/reused-batch.ts'

const A = Buffer.from('a')
const B = Buffer.from('b')

let folder: string
let db: ClassicLevel<Uint8Array, Uint8Array>
let batch: ReusedBatch

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-batch-'))
  db = new ClassicLevel(folder, { keyEncoding: 'buffer', valueEncoding: 'buffer' })
  await db.open()
  batch = new ReusedBatch(db)
})

afterEach(async () => {
  await db.close()
  rmSync(folder, { recursive: true })
})

test('a reused batch does not repeat its earlier writes', async () => {
  batch.put(A, A)
  await batch.write()
  await db.put(A, B)
  batch.put(B, B)
  await batch.write()
  expect(await db.getMany([A, B])).toEqual([B, B])
  batch.del(A)
  await batch.write()
  expect(await db.getMany([A, B])).toEqual([undefined, B])
})

test('a reused batch copies keys and values, so the caller may overwrite them at once', async () => {
  const scratch = Buffer.from('a')
  batch.put(scratch, scratch)
  scratch.fill('b')
  await batch.write()
  expect(await db.getMany([A, B])).toEqual([A, undefined])
})

test('a reused batch rejects every use while it is being written', async () => {
  batch.put(A, A)
  const written = batch.write()
  expect(() => batch.put(B, B)).toThrow('while it is being written')
  expect(() => batch.del(A)).toThrow('while it is being written')
  await expect(batch.write()).rejects.toThrow('while it is being written')
  await written
  expect(await db.getMany([A, B])).toEqual([A, undefined])
})

test('closing the database waits for the write of a reused batch, and rejects later ones', async () => {
  batch.put(A, A)
  await Promise.all([batch.write(), db.close()])
  batch.put(B, B)
  await expect(batch.write()).rejects.toThrow('open database')
  await db.open()
  expect(await db.getMany([A, B])).toEqual([A, undefined])
})
