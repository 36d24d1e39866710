import { expect, test } from 'vitest'

test('toEqual tells buffers apart by content, length and class, at any depth', () => {
  expect({ a: [Buffer.of(0, 1, 2).subarray(1)] }).toEqual({ a: [Buffer.of(1, 2)] })
  for (const other of [Buffer.of(1, 3), Buffer.of(1), Uint8Array.of(1, 2), [1, 2]]) {
    expect({ a: [other] }).not.toEqual({ a: [Buffer.of(1, 2)] })
  }
})
