import { readdirSync, readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'

const FOLDER = new URL('../../dist/server/console/', import.meta.url)

test('the whole console is under 60 kB gzipped', () => {
  const sizes = readdirSync(FOLDER).map(
    (name) => gzipSync(readFileSync(new URL(name, FOLDER))).length,
  )
  expect(sizes.length).toBeGreaterThan(3)
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(60_000)
})
