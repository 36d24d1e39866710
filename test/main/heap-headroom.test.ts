import { expect, test } from 'vitest'
import { growingPercent } from '../../src/main/heap-headroom.ts'

const MIB = 2 ** 20

test('a small heap with frequent full GCs may grow by 96 MiB', () => {
  expect([16, 96].map((mib) => growingPercent(mib * MIB, 100))).toEqual([600, 100])
})

test('V8 sets the limit of a large heap, and of one with rare full GCs', () => {
  expect([growingPercent(500 * MIB, 100), growingPercent(16 * MIB, 60_000)]).toEqual([0, 0])
})
