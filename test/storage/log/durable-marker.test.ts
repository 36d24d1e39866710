import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { Files, OverwritableFile } from '../../../src/storage/files.ts'
import { DurableMarker } from '../../../src/storage/log/durable-marker.ts'

test('closes its file only after a write that follows a slow one', async () => {
  const inFlight: (() => void)[] = []
  let inFlightAtClose: number | undefined
  const file: OverwritableFile = {
    sinceWriteMs: () => Infinity,
    rewrite: (_bytes, done) => void inFlight.push(() => done(null)),
    close: async () => void (inFlightAtClose = inFlight.length),
  }
  const files = { openOverwritable: async () => file } as unknown as Files
  const marker = await DurableMarker.open(files, 'mark', () => undefined)
  for (const sequence of [1, 2]) marker.record({ sequence, lastIndex: sequence, checksum: 0 })
  const closed = marker.close()
  while (inFlight.length > 0) {
    inFlight.shift()!()
    await nextTurn()
  }
  await closed
  expect(inFlightAtClose).toBe(0)
})
