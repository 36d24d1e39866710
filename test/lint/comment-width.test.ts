/** The formatter wraps code, but not comments, so this test keeps those at the same width. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../docs/pages.ts'

const COLUMNS = 100
/** A directive for a tool must stay on one line. */
const COMMENT = /^\s*(?:\/\/|\/?\*)(?! (?:\w+lint-|@ts-))/
const GENERATED = /generated\/.*pb\.ts$/

function wideComments(source: string): number[] {
  return source
    .split('\n')
    .flatMap((line, at) => (COMMENT.test(line) && [...line].length > COLUMNS ? at + 1 : []))
}

test.each(['src', 'test', 'bench', 'scripts'])(
  `comments in %s fit in ${COLUMNS} columns`,
  (folder) => {
    const found = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(tsx?|mjs)$/.test(file) && !GENERATED.test(file))
      .flatMap((file) =>
        wideComments(readFileSync(join(ROOT, folder, file), 'utf8')).map(
          (line) => `${folder}/${file}:${line}`,
        ),
      )
    expect(found, 'wrap these comments').toEqual([])
  },
)

test.each([
  ['// ', 100, []],
  ['// ', 101, [1]],
  ['  /** ', 101, [1]],
  [' * ', 101, [1]],
  ['// oxlint-disable ', 101, []],
  ['const text = ', 101, []],
])('the check judges a line that starts with %j and has %d columns', (start, columns, lines) => {
  expect(wideComments(start.padEnd(columns, 'x'))).toEqual(lines)
})
