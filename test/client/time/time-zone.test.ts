import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { systemZone } from '../../../src/client/time/time-zone.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'

const HOUR_MS = 3_600_000
const JULY = Date.parse('2025-07-01T00:00Z')

it.each([
  [':Asia/Kolkata', 5.5],
  ['America/New_York', -4],
  ['Etc/GMT+3', -3],
  ['CET', 2],
  ['', 0],
])('finds the zone of TZ=%s', (tz, hours) => {
  expect(systemZone(tz)?.(JULY)).toBe(hours * HOUR_MS)
})

it.each(['Mars/Olympus', 'CET-1CEST,M3.5.0,M10.5.0/3', 'GMT+3', '/usr/share/zoneinfo/Asia/Tokyo'])(
  'gives no zone for TZ=%s',
  (tz) => expect(systemZone(tz)).toBeUndefined(),
)

it.each([
  ['UTC', 'UTC0', 0],
  ['Europe/Dublin', 'IST-1GMT0,M10.5.0,M3.5.0/1', HOUR_MS],
  ['Asia/Kathmandu', '<+0545>-5:45', 5.75 * HOUR_MS],
  ['America/New_York', 'EST5EDT,M3.2.0,M11.1.0', -4 * HOUR_MS],
  ['UTC', 'JST-9', undefined],
  ['UTC', 'GMT0BST,M3.5.0/1,M10.5.0', undefined],
])("trusts Node's %s only if the system's file agrees: %s", async (ofNode, rule, offset) => {
  const file = join(await temporaryDirectory(), 'localtime')
  writeFileSync(file, `TZif2\0\0\n${rule}\n`)
  vi.stubEnv('TZ', ofNode)
  for (const tz of [undefined, `:${file}`]) expect(systemZone(tz, file)?.(JULY)).toBe(offset)
})
