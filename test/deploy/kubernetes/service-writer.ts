/** A client that writes through the Service while an operator works. */

import { setTimeout as pause } from 'node:timers/promises'
import { expect } from 'vitest'
import { until } from '../../support/until.ts'
import type { Installation } from './installation.ts'

const WRITE_EVERY_MS = 100
const PAUSE_MAX_MS = 2000
/** A connection to a pod that is gone gets no response. */
const CURL = ['curl', '--silent', '--fail', '--connect-timeout', '0.3', '--max-time', '5']

let keyCount = 0

/**
 * Runs `chore` and its rollout. Writes must not pause for long, and must end up on every member.
 */
export async function expectUnnoticed(
  shop: Installation,
  name: string,
  chore: () => Promise<unknown>,
): Promise<void> {
  const address = await shop.kubectl(
    'get',
    'service/quorate',
    '--output=jsonpath={.spec.clusterIP}',
  )
  const written: { readonly key: string; readonly atMs: number }[] = []
  const trouble: string[] = []
  const end = new AbortController()
  const write = async (): Promise<void> => {
    while (!end.signal.aborted) {
      const key = `write-${++keyCount}`
      const request = [
        '--data',
        JSON.stringify({ key: btoa(key) }),
        `http://${address}:2379/v3/kv/put`,
      ]
      const { code, tookMs } = await shop.plane.sandbox.start([...CURL, ...request]).exited
      if (code === 0) written.push({ key, atMs: performance.now() })
      if (code !== 0 || tookMs > PAUSE_MAX_MS / 2) {
        trouble.push(
          `${new Date().toISOString()} curl exited with ${code} after ${Math.round(tookMs)} ms`,
        )
      }
      await pause(WRITE_EVERY_MS)
    }
  }
  const nextWrite = (count = written.length) => until('a write', () => written.length > count)
  const writing = write()
  try {
    await nextWrite()
    await chore()
    await shop.rolledOut()
    await nextWrite()
  } finally {
    end.abort()
    await writing
  }
  const longestMs = Math.max(...written.slice(1).map(({ atMs }, i) => atMs - written[i]!.atMs))
  console.info(`${name}: ${written.length} writes, at most ${Math.round(longestMs)} ms apart`)
  const stored = new Set((await shop.commonData()).split('\n'))
  expect(written.filter(({ key }) => !stored.has(key))).toEqual([])
  expect(longestMs, [`the longest pause in ${name}`, ...trouble].join('\n')).toBeLessThan(
    PAUSE_MAX_MS,
  )
}
