import { describe, expect, it } from 'vitest'
import { PATIENCE_MS } from '../../support/patience.ts'
import type { Touch } from '../ports.ts'
import { membersToServe, unmetDuties } from './service.ts'

const THREE = ['a', 'b', 'c']
const CUT: Touch<string> = { links: [['a', 'b']] }

describe('the law of service', () => {
  it.each<[string, Touch<string>[], string[]]>([
    ['all members if only subjects are touched', [{ subjects: true }], THREE],
    [
      'the other two if one member is touched twice',
      [{ members: ['a'] }, { members: ['a'] }],
      ['b', 'c'],
    ],
    ['nobody if two members are touched', [{ members: ['a'] }, { members: ['b'] }], []],
    ['the third member if a link is cut', [CUT], ['c']],
    ['the third member if one end of a cut link is touched', [CUT, { members: ['a'] }], ['c']],
    ['nobody if the two untouched members cannot reach each other', [CUT, { members: ['c'] }], []],
  ])('covers %s', (_, touches, expected) => {
    expect(membersToServe(THREE, THREE, touches)).toEqual(expected)
  })

  it('covers a lone founder unless a fault touches the member that joins it', () => {
    expect(membersToServe(['a'], ['a', 'new'], [])).toEqual(['a'])
    expect(membersToServe(['a'], ['a', 'new'], [{ members: ['new'] }])).toEqual([])
  })

  it('accepts a party that is served after failed attempts', async () => {
    let attempts = 0
    const attempt = (): Promise<void> =>
      ++attempts < 3 ? Promise.reject(new Error('no leader')) : Promise.resolve()
    expect(await unmetDuties([{ party: 'a client', attempt }], PATIENCE_MS)).toEqual([])
  })

  it('reports a party whose attempts fail, and one whose attempt hangs', async () => {
    const duties = [
      { party: 'one', attempt: () => Promise.reject(new Error('no leader')) },
      { party: 'another', attempt: () => new Promise<void>(() => undefined) },
    ]
    expect(await unmetDuties(duties, 20)).toEqual([
      'one was not served within 20 ms (no leader)',
      'another was not served within 20 ms (no response)',
    ])
  })
})
