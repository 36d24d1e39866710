import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const PAGE = fileURLToPath(new URL('../../src/console/page/', import.meta.url))

function filesWith(pattern: RegExp): string[] {
  return readdirSync(PAGE, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.tsx?$/.test(name) && pattern.test(readFileSync(join(PAGE, name), 'utf8')))
    .map((name) => name.replaceAll('\\', '/'))
    .sort()
}

test("only the guarded paths of the console's page write keys and leases", () => {
  const writing = /v3\/(?:kv\/(?!range)|lease\/(?!timetolive))|api\/(?:revert|revoke)/
  expect(filesWith(writing)).toEqual(['guarded-write.ts', 'undo/steps.ts'])
})

test('only the dialog for guarded writes sends one for a confirmation', () => {
  expect(filesWith(/\bsendGuarded\b/)).toEqual(['guarded-write.ts', 'ui/write-confirmation.tsx'])
})
