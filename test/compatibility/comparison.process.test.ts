import { expect, test } from 'vitest'
import { lossesOf, type Answer } from './comparison.ts'
import { linesOf } from './member.ts'
import { asOneResponse } from './watch-output.ts'

const answer = (value: unknown, more: Partial<Answer> = {}): Answer => ({
  kind: 'kind',
  question: 'question',
  value,
  ...more,
})
const pathsOf = (old: Answer[], now: Answer[]): string[] =>
  lossesOf('surface', old, now).map(({ path }) => path)

test.for([
  [{ a: [{ b: 1 }] }, { a: [{ b: 1, added: 2 }], added: 3 }, []],
  [new Set([1]), new Set([2, 1]), []],
  [new Set([1, 2]), new Set([2]), ['']],
  [{ a: 1, b: 2 }, { a: '1' }, ['.a', '.b']],
  [{ a: [1] }, { a: [1, 2] }, ['.a']],
  [{ a: [] }, { a: {} }, ['.a']],
  [linesOf('{"id":14841639068965178418}'), linesOf('{"id":14841639068965178419}'), ['.0.id']],
  [linesOf('{"name":"\xc2\x85"}'), linesOf('{"name":"\\u0085"}'), []],
] as const)('the answer %o may become %o, but for %j', ([old, now, paths]) => {
  expect(pathsOf([answer(old)], [answer(now)])).toEqual(paths)
})

test('a refused input may become valid, but must not fail in another way', () => {
  const refusal = (code: number): Answer => answer({ code }, { isRefusal: true })
  expect(pathsOf([refusal(1)], [answer({ code: 0 })])).toEqual([])
  expect(pathsOf([answer({ code: 0 })], [refusal(1)])).toEqual(['.code'])
  expect(pathsOf([refusal(1)], [refusal(2)])).toEqual(['.code'])
})

test('the comparison of an input ends at a write that only the new build accepts', () => {
  const now = [answer('done'), answer(2)]
  const old = (changesState: boolean) => [
    answer('no', { isRefusal: true, changesState }),
    answer(1),
  ]
  expect(pathsOf(old(true), now)).toEqual([])
  expect(pathsOf(old(false), now)).toEqual([''])
})

/** Each prints a response of `watch`, given its revision and the keys of its events. */
const WATCH_FORMATS = {
  json: (revision: number, keys: string[]) =>
    `${JSON.stringify({ Header: { revision }, Events: keys.map((key) => ({ kv: { key } })) })}\n`,
  fields: (revision: number, keys: string[]) =>
    `"ClusterID" : 1\n"MemberID" : 2\n"Revision" : ${revision}\n"RaftTerm" : 2\n` +
    keys.map((key) => `"Key" : "${key}"\n`).join(''),
}

test.for(['json', 'fields'] as const)(
  'a watch in the format %s may split its events between responses, but not change them',
  (format) => {
    const print = WATCH_FORMATS[format]
    const joined = (output: string) => asOneResponse(linesOf(output))
    const whole = joined(print(3, ['a', 'b']))
    expect(joined(print(2, ['a']) + print(3, ['b']))).toEqual(whole)
    expect(joined(print(2, []) + print(3, ['b']))).not.toEqual(whole)
    expect(joined(print(2, ['b']) + print(3, ['a']))).not.toEqual(whole)
    expect(joined(print(2, ['a']) + print(4, ['b']))).not.toEqual(whole)
  },
)
