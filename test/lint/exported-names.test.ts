import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../docs/pages.ts'

/**
 * The names of generated code come from etcd, and the console's pages are a program of their own.
 */
const isExempt = (file: string, source: string): boolean =>
  source.startsWith('// Generated') || file.startsWith('console/page/')

test('no two files of src export a type or a class of the same name', () => {
  const filesOf = new Map<string, string[]>()
  for (const file of readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })) {
    const source = file.endsWith('.ts') ? readFileSync(join(ROOT, 'src', file), 'utf8') : ''
    if (isExempt(file, source)) continue
    for (const [name] of source.matchAll(
      /(?<=^export (?:abstract )?(?:class|interface|type) )\w+/gm,
    )) {
      filesOf.set(name, [...(filesOf.get(name) ?? []), file])
    }
  }
  expect(filesOf.get('EtcdClient')).toEqual(['client/etcd-client.ts'])
  expect([...filesOf].filter(([, files]) => files.length > 1)).toEqual([])
})
