import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'

const FOLDER = new URL('../../dist/server/console/', import.meta.url)
/** Matches `import … from "./a.js"` and `import "./a.js"`, but not `import("./a.js")`. */
const STATIC_IMPORT = /(?:from|import)\s*["'`]\.\/([^"'`]+\.js)["'`]/g

test('the first page loads at most 100 kB gzipped', () => {
  const names = new Set(['index.html', 'style.css', 'icon.svg', 'main.js'])
  let total = 0
  for (const name of names) {
    const bytes = readFileSync(new URL(name, FOLDER))
    total += gzipSync(bytes).length
    for (const [, imported = ''] of bytes.toString().matchAll(STATIC_IMPORT)) names.add(imported)
  }
  expect(total).toBeLessThanOrEqual(100_000)
})
