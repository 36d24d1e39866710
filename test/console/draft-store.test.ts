import { beforeEach, expect, test } from 'vitest'
import { fromText } from '../../src/console/page/bytes.ts'
import { DraftStore, type Draft } from '../../src/console/page/keys/draft-store.ts'

const QUOTA = 1000
const KEY = fromText('/a')

/** Keeps its items as properties, and rejects writes beyond its quota, as a browser's does. */
class FakeStorage {
  getItem(name: string): string | null {
    return (Reflect.get(this, name) as string | undefined) ?? null
  }

  setItem(name: string, value: string): void {
    if (JSON.stringify({ ...this, [name]: value }).length > QUOTA) throw new Error('quota exceeded')
    Reflect.set(this, name, value)
  }

  removeItem(name: string): void {
    Reflect.deleteProperty(this, name)
  }
}

let storage: FakeStorage
let user: string
let drafts: DraftStore

const reloaded = (): DraftStore => new DraftStore(storage, 'draft ', () => user)

function draftOf(text: string, key = KEY): Draft {
  return { type: 'edit', key, text, base: { value: fromText('é'), revision: 7, isLeased: false } }
}

beforeEach(() => {
  storage = new FakeStorage()
  user = 'ann'
  drafts = reloaded()
})

test('a draft and its base survive a reload until the draft is removed', () => {
  drafts.put(draftOf('one'))
  drafts.put(draftOf('two'))
  expect(drafts.flush()).toBe(true)
  expect(reloaded().all).toEqual([draftOf('two')])
  expect(reloaded().find('new', KEY)).toBeUndefined()
  drafts.remove('edit', KEY)
  expect(reloaded().all).toEqual([])
})

test('each user has their own draft of a key', () => {
  drafts.put(draftOf('by ann'))
  user = 'bob'
  expect(drafts.all).toEqual([])
  drafts.put(draftOf('by bob'))
  drafts.remove('edit', KEY)
  user = 'ann'
  expect(reloaded().all).toEqual([draftOf('by ann')])
})

test('a draft from before authentication goes to the first user who changes it', () => {
  user = ''
  drafts.put(draftOf('early'))
  user = 'ann'
  expect(drafts.all).toEqual([draftOf('early')])
  drafts.put(draftOf('later'))
  drafts.flush()
  user = 'bob'
  expect(reloaded().all).toEqual([])
})

test('a draft that does not fit stays in memory, is reported, and is stored once it fits', () => {
  const [first, second] = [draftOf('x'.repeat(400)), draftOf('y'.repeat(400), fromText('/b'))]
  drafts.put(first)
  drafts.put(second)
  expect(drafts.flush()).toBe(false)
  expect(drafts.all).toEqual([first, second])
  expect([drafts.isAtRisk(first), drafts.isAtRisk(second)]).toEqual([false, true])
  drafts.remove('edit', KEY)
  expect(drafts.isAtRisk(second)).toBe(false)
  expect(reloaded().all).toEqual([second])
})

test('ignores stored items that are not its drafts', () => {
  storage.setItem('draft 1', '{')
  storage.setItem('draft 2', 'null')
  storage.setItem('other', JSON.stringify({ user, draft: draftOf('of another cluster') }))
  expect(reloaded().all).toEqual([])
})
