/** The expected responses are those of etcd 3.6.17. */

import { describe, expect, it } from 'vitest'
import { checkDowngrade } from '../../../src/server/services/downgrade.ts'

const [VALIDATE, ENABLE, CANCEL] = [0, 1, 2]

function answer(action: number, version: string, clusterVersion = '3.6.0'): string {
  try {
    return checkDowngrade({ action, version }, clusterVersion)
  } catch (error) {
    return (error as Error).message
  }
}

describe('Downgrade', () => {
  it.each(['3.5', '3.5.0', '3.5.17', '3.5.0-rc.1'])('validates %s', (version) => {
    expect(answer(VALIDATE, version)).toBe('3.6')
  })

  it.each(['3.4', '3.6', '3.7', '4.0', '2.5'])(
    'rejects %s, which is not the previous minor version',
    (version) => {
      expect(answer(VALIDATE, version)).toBe('etcdserver: invalid downgrade target version')
    },
  )

  it.each(['x', '', '3', '3.5.x', 'v3.5'])('rejects "%s", which is not a version', (version) => {
    expect(answer(VALIDATE, version)).toBe('etcdserver: wrong downgrade target version format')
  })

  it('finds no downgrade to cancel, explains how to go back, and needs a cluster version', () => {
    expect(answer(CANCEL, '')).toBe('3.6')
    expect(answer(ENABLE, '3.5')).toMatch('save a snapshot and restore it there')
    expect(answer(ENABLE, '3.4')).toBe('etcdserver: invalid downgrade target version')
    expect(answer(VALIDATE, '3.5', '')).toMatch('cluster version not found')
  })
})
