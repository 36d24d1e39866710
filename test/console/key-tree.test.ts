import fc from 'fast-check'
import { beforeEach, expect, test, vi } from 'vitest'
import type { FolderResponse, FolderRequest } from '../../src/console/api-types.ts'
import { fromText, toBase64 } from '../../src/console/page/bytes.ts'
import { KeyTree } from '../../src/console/page/key-tree.ts'

let keys: string[]
let tree: KeyTree

/** A naive implementation of the server's folder listing. */
async function answer(question: FolderRequest): Promise<FolderResponse> {
  const textOf = (bytes = ''): string => Buffer.from(bytes, 'base64').toString()
  const [prefix, after] = [textOf(question.prefix), textOf(question.after)]
  const below = keys.filter((key) => key.startsWith(prefix)).toSorted()
  const counts = new Map<string, number | undefined>()
  for (const key of below) {
    const at = key.indexOf('/', prefix.length + 1)
    if (at === -1) counts.set(key, undefined)
    else counts.set(key.slice(0, at + 1), (counts.get(key.slice(0, at + 1)) ?? 0) + 1)
  }
  const entries = [...counts].filter(([key]) => key >= after)
  const limit = question.limit ?? Infinity
  const next = entries[limit]?.[0]
  return {
    revision: 1,
    count: below.length,
    isPartial: false,
    entries: entries.slice(0, limit).map(([key, count]) => ({
      key: toBase64(fromText(key)),
      ...(count !== undefined && { count }),
    })),
    next: next === undefined ? null : toBase64(fromText(next)),
  }
}

function rows(): string[] {
  return (tree.rows.value ?? []).map((row) => {
    const name = row.type === 'folder' || row.type === 'key' ? row.key : row.type
    const mark = row.type === 'folder' ? (row.isOpen ? '- ' : '+ ') : ''
    return '  '.repeat(row.depth) + mark + name
  })
}

beforeEach(() => {
  tree = new KeyTree(answer)
  keys = ['/a/b/1', '/a/b/2', '/a/c', 'd']
})

test('the tree opens the path to a key, and any folder that is an only child', async () => {
  await tree.reveal(fromText('/a/b/2'))
  expect(rows()).toEqual(['- /a/', '  - /a/b/', '    /a/b/1', '    /a/b/2', '  /a/c', 'd'])
  tree.close(fromText('/a/'))
  expect(rows()).toEqual(['+ /a/', 'd'])
  keys = ['/a/b/c/1']
  tree = new KeyTree(answer)
  await tree.open(fromText(''))
  expect(rows()).toEqual(['- /a/', '  - /a/b/', '    - /a/b/c/', '      /a/b/c/1'])
})

test('two quick selections open their paths, whenever the responses arrive', async () => {
  keys = ['/a/b/c/1', 'd']
  const law = fc.asyncProperty(fc.scheduler(), async (scheduler) => {
    tree = new KeyTree(scheduler.scheduleFunction(answer))
    // A loop without a request would freeze the tab, and this test's timeout with it.
    const open = vi.spyOn(tree, 'open').mockImplementation((folder) => {
      expect(open.mock.calls.length).toBeLessThan(100)
      return KeyTree.prototype.open.call(tree, folder)
    })
    const selections = ['/a/b/', '/a/'].map(async (key) =>
      tree.reveal(await scheduler.schedule(Promise.resolve(fromText(key)))),
    )
    await scheduler.waitFor(Promise.all(selections))
    expect(rows()).toEqual(['- /a/', '  - /a/b/', '    - /a/b/c/', '      /a/b/c/1', 'd'])
  })
  await fc.assert(law)
})

test('a refresh shows new keys, and does not reopen a folder that was closed meanwhile', async () => {
  await tree.reveal(fromText('/a/b/1'))
  keys = ['/a/b/1', '/a/c', '/a/d', 'd']
  const refreshed = tree.refresh()
  tree.close(fromText('/a/b/'))
  await refreshed
  expect(rows()).toEqual(['- /a/', '  + /a/b/', '  /a/c', '  /a/d', 'd'])
})

test('a folder disappears when it becomes empty', async () => {
  await tree.reveal(fromText('/a/b/1'))
  keys = ['d']
  await tree.refresh()
  expect(rows()).toEqual(['d'])
})

test('the tree keeps at most 1,000 entries of a folder', async () => {
  keys = Array.from({ length: 5000 }, (_, i) => `k${String(i).padStart(4, '0')}`)
  await tree.open(fromText(''))
  expect(rows()).toHaveLength(201)
  for (let i = 0; i < 10; i++) await tree.more(fromText(''))
  expect(rows()).toHaveLength(1002)
  expect([rows()[0], rows()[1], rows().at(-2), rows().at(-1)]).toEqual([
    'start',
    'k1200',
    'k2199',
    'more',
  ])
  await tree.refresh()
  expect(rows().slice(0, 2)).toEqual(['start', 'k1200'])
  await tree.restart(fromText(''))
  expect(rows()[0]).toBe('k0000')
})
