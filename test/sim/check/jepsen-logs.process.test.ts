/**
 * Runs the search on Jepsen's logs of an early etcd, and expects the verdicts from porcupine's
 * tests. We cannot redistribute the logs, so they come from its Go module.
 */

import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { PATIENCE_MS } from '../../support/patience.ts'
import { findGo, goCommand } from '../../support/programs/go.ts'
import { isMissing, suiteName } from '../../support/programs/programs.ts'
import { searchLinearization } from './search.ts'
import { jepsenHistory } from './support/jepsen-log.ts'

const PORCUPINE = 'github.com/anishathalye/porcupine@v1.3.1'
const LOGS = Array.from({ length: 103 }, (_, i) => i).filter((i) => i !== 95)
const LINEARIZABLE = new Set([
  2, 5, 7, 18, 25, 31, 38, 45, 48, 49, 51, 53, 56, 67, 75, 76, 80, 87, 92, 98, 100, 101, 102,
])
/** These logs have no revisions, so the search gets no hints. */
const NO_ORDER = { madeBy: new Map(), log: [] }

const go = findGo()

describe.skipIf(isMissing(go))(suiteName('Jepsen’s 102 etcd logs', go), () => {
  let folder: string
  beforeAll(() => {
    const found = goCommand('.', ['mod', 'download', '-json', PORCUPINE], {}, PATIENCE_MS)
    folder = path.join(JSON.parse(found).Dir, 'test_data/jepsen')
  })

  test.each(LOGS)('log %i gets the same verdict as from porcupine', (number) => {
    const file = path.join(folder, `etcd_${String(number).padStart(3, '0')}.log`)
    expect(existsSync(file), file).toBe(true)
    const history = jepsenHistory(readFileSync(file, 'utf8'))
    const { type } = searchLinearization(history, { order: NO_ORDER })
    expect(type).toBe(LINEARIZABLE.has(number) ? 'linearizable' : 'violated')
  })
})

test('a Jepsen log is parsed into calls with their times', () => {
  const log = [
    'INFO  jepsen.util - 0\t:invoke\t:read\tnil',
    'INFO  jepsen.util - 1\t:invoke\t:write\t4',
    'INFO  jepsen.util - 1\t:ok\t:write\t4',
    'INFO  jepsen.util - 0\t:ok\t:read\tnil',
    'INFO  jepsen.util - 2\t:invoke\t:cas\t[4 2]',
    'INFO  jepsen.util - 2\t:info\t:cas\t:timed-out',
    'INFO  jepsen.util - 0\t:invoke\t:read\tnil',
    'INFO  jepsen.util - 0\t:ok\t:read\t2',
  ]
  const history = jepsenHistory(log.join('\n'))
  const times = history.operations.map(({ calledAt, returnedAt }) => [calledAt, returnedAt])
  expect(times).toEqual([
    [1, 2],
    [0, 3],
    [6, 7],
    [4, Infinity],
  ])
  expect(searchLinearization(history, { order: NO_ORDER }).type).toBe('linearizable')
  const stale = jepsenHistory([...log, log[6], log[3]].join('\n'))
  expect(searchLinearization(stale, { order: NO_ORDER }).type).toBe('violated')
})
