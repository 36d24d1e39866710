import { expect, test } from 'vitest'
import { sharedLine } from '../../src/gateway/shared-lines.ts'
import { SharedMessage } from '../../src/rpc/message-parts.ts'

test('messages share a line only if they have the same head and the same part of a body', () => {
  const body = Buffer.from('abcd')
  const lineOf = (head: string, start: number, end: number): Buffer =>
    sharedLine(new SharedMessage(Buffer.from(head), body.subarray(start, end)), String)
  const lines = [lineOf('1', 0, 2), lineOf('2', 0, 2), lineOf('1', 2, 4), lineOf('1', 0, 4)]
  expect(lines.map(String)).toEqual(['1ab', '2ab', '1cd', '1abcd'])
  expect(lineOf('1', 0, 2).buffer).toBe(lines[0]!.buffer)
})
