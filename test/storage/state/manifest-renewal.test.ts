import { mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'

import { type Files, REAL_FILES } from '../../../src/storage/files.ts'
import { manifestPath } from '../../../src/storage/leveldb/level-manifest.ts'
import { STAND_IN_NAME } from '../../../src/storage/leveldb/hard-links.ts'
import { MANIFEST_RENEWAL } from '../../../src/storage/leveldb/stand-in.ts'
import type { StateStore } from '../../../src/storage/ports.ts'
import { bytes, mustOpenState, temporaryDirectory } from '../../support/storage/storage.ts'

const EAGER: Files = { ...REAL_FILES, renewal: { ...MANIFEST_RENEWAL, fromBytes: 0 } }
const keyOf = (n: number) => bytes(String(n).padStart(8, '0'))
const textAt = (store: StateStore, n: number) => Buffer.from(store.get(keyOf(n)) ?? []).toString()

async function manifestsOf(live: string): Promise<string[]> {
  return Promise.all([live, join(live, 'checkpoint')].map(manifestPath))
}

test('checkpoints replace both manifests, while gets, prefetches and puts go on', async () => {
  const live = join(await temporaryDirectory(), 'state')
  const { store } = await mustOpenState(live, EAGER)
  const first = await manifestsOf(live)
  let count = 0
  for (let round = 0; round < 8; round++) {
    const saving = store.saveCheckpoint(bytes(`checkpoint ${round}`)).then(() => true)
    do {
      store.put(keyOf(count), bytes(`value ${count}`))
      const old = Math.floor(count++ / 7)
      expect(textAt(store, old)).toBe(`value ${old}`)
      void store.prefetch?.([keyOf(old)])
    } while (!(await Promise.race([saving, nextTurn(false)])))
  }
  await store.saveCheckpoint(bytes('last'))
  for (const path of first) await expect(stat(path)).rejects.toMatchObject({ code: 'ENOENT' })
  expect(await readdir(live)).not.toContain(STAND_IN_NAME)
  await store.close()

  const again = await mustOpenState(live)
  const lost = Array.from({ length: count }, (_, n) => n).filter(
    (n) => textAt(again.store, n) !== `value ${n}`,
  )
  await again.store.close()
  expect(lost).toEqual([])
})

test('a manifest stays while an export is open, and is replaced after it', async () => {
  const live = join(await temporaryDirectory(), 'state')
  const { store } = await mustOpenState(live, EAGER)
  const first = await manifestsOf(live)
  store.put(keyOf(0), bytes('value'))
  const { records } = await store.exportRecords(() => undefined)
  await store.saveCheckpoint(bytes('one'))
  expect(await manifestsOf(live)).toEqual(first)
  let count = 0
  for await (const batch of records) count += batch.length
  expect(count).toBe(1)
  await store.saveCheckpoint(bytes('two'))
  expect(await manifestsOf(live)).not.toEqual(first)
  await store.close()
})

test('a start removes the stand-in of a killed process', async () => {
  const live = join(await temporaryDirectory(), 'state')
  await (await mustOpenState(live)).store.close()
  await mkdir(join(live, STAND_IN_NAME))
  await (await mustOpenState(live)).store.close()
  expect(await readdir(live)).not.toContain(STAND_IN_NAME)
})
