import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../docs/pages.ts'
import { badOpenings } from './openings.ts'

const named = (name: string): string => `test(${JSON.stringify(name)}, () => {})`

test.each(['src', 'test', 'bench', 'scripts'])(
  'comments and test names in %s start with a subject or a verb',
  (folder) => {
    const found = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(tsx?|mjs)$/.test(file))
      .flatMap((file) => {
        const source = readFileSync(join(ROOT, folder, file), 'utf8')
        return badOpenings(source, folder === 'test').map((line) => `${folder}/${file}:${line}`)
      })
    expect(found).toEqual([])
  },
)

test.each(['/** What waits. */', '// Of all parts.', '/**\n * Who may read.', named('of a lease')])(
  'the check rejects %j',
  (source) => expect(badOpenings(source, true)).toHaveLength(1),
)

test.each(['/** Pending requests. */', '// Counts\n// What is left.', named('rejects a lease')])(
  'the check accepts %j',
  (source) => expect(badOpenings(source, true)).toEqual([]),
)
