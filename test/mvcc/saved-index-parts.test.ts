import { expect, test } from 'vitest'

import { EMPTY_KEY, keyFromText, type Key } from '../../src/base/key.ts'
import { loadRun, saveRun, startOfRun } from '../../src/mvcc/saved-index.ts'
import { TreeIndex } from '../../src/mvcc/tree-index.ts'

test('keys with long histories are saved in parts, which load as the same index', () => {
  const index = new TreeIndex()
  for (let main = 2; main < 52; main++) {
    for (let sub = 0; sub < 10; sub++) index.put(keyFromText(`key${sub}`), main, sub)
  }
  const loaded = new TreeIndex()
  const lengths: number[] = []
  for (let next: Key | undefined = EMPTY_KEY; next !== undefined;) {
    const run = startOfRun(index.runFrom(next), 120)
    loaded.append(loadRun(saveRun(run)), index.size)
    lengths.push(run.keys.length)
    next = run.next
  }
  expect(lengths).toEqual([3, 3, 3, 1])
  expect(loaded.dump()).toEqual(index.dump())
  loaded.verify()
})
