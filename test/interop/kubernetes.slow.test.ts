/**
 * Sends three members the requests that Kubernetes makes: API servers whose caches follow watches,
 * controllers that update objects by comparing revisions, paginated lists, events with leases, and
 * occasional compactions. One member is killed during the run. Nothing may be lost, duplicated or
 * reordered.
 *
 * QUORATE_TEST_FACTOR multiplies the rounds.
 */

import { afterAll, expect, test } from 'vitest'
import { TestBed } from '../support/processes/test-bed.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'
import { until } from '../support/until.ts'
import { ObjectStore, REGISTRY, type Listed, type Written } from './kubernetes/object-store.ts'
import { Reflector, type SeenEvent } from './kubernetes/reflector.ts'

const CONTROLLERS = 6
const CONFIG_MAPS = 200
const ROUNDS = 40 * TEST_FACTOR
const COUNTER = `${REGISTRY}counter`

const bed = new TestBed()
afterAll(() => bed.cleanUp())

interface Acknowledged {
  readonly key: string
  readonly revision: number
}

test('API servers and controllers survive a killed member, and see one history', async (context) => {
  const cluster = await bed.startCluster({ test: context })
  const clients = cluster.members.map(({ client }) => client)
  const setUp = new ObjectStore(clients, 0)
  for (let i = 0; i < CONFIG_MAPS; i++) await setUp.create(`${REGISTRY}configmaps/${i}`, 'old')
  await setUp.create(COUNTER, '0')

  const first = await setUp.list()
  expect(first.objects).toHaveLength(CONFIG_MAPS + 1)
  const reflectors = cluster.members.map((_, i) => new Reflector(clients, i, first))
  context.onTestFinished(async () => {
    await Promise.all(reflectors.map((reflector) => reflector.stop()))
  })

  const lease = await setUp.grant(3600)
  const acknowledged: Acknowledged[] = []
  const lists: Listed[] = []
  let increments = 0
  let unknownIncrements = 0
  const note = (key: string, written: Written): void => {
    if (written.type === 'done') acknowledged.push({ key, revision: written.revision })
  }

  /** Creates pods, updates config maps, increments a counter, and deletes what it created. */
  const control = async (id: number): Promise<void> => {
    const store = new ObjectStore(clients, id)
    for (let round = 0; round < ROUNDS; round++) {
      const pod = `${REGISTRY}pods/${id}-${round}`
      const created = await store.create(pod, 'Pending')
      note(pod, created)
      const event = `${REGISTRY}events/${id}-${round}`
      note(event, await store.create(event, 'Created', lease))
      const map = await store.get(`${REGISTRY}configmaps/${(id * 31 + round) % CONFIG_MAPS}`)
      if (map !== undefined) note(map.key, await store.update(map, `${id} ${round}`))
      const counted = await count(store)
      note(COUNTER, counted)
      if (counted.type === 'done') increments++
      else unknownIncrements++
      if (created.type !== 'done' || round % 2 === 0) continue
      const before = { key: pod, value: 'Pending', revision: created.revision }
      note(pod, await store.delete(before))
    }
  }

  /**
   * Lists everything in pages while it changes, and compacts revisions that all caches have seen.
   */
  const isDone = { value: false }
  const keep = async (id: number): Promise<void> => {
    const store = new ObjectStore(clients, id)
    let time = 0
    while (!isDone.value) {
      lists.push(await store.list())
      time = await store.compact(time, Math.min(...reflectors.map(({ revision }) => revision)))
      for (const reflector of reflectors) reflector.requestProgress()
    }
  }

  const keepers = [keep(0), keep(1)]
  const controllers = Array.from({ length: CONTROLLERS }, (_, id) => control(id))
  const third = CONTROLLERS * ROUNDS
  await until('a third of the work', () => acknowledged.length > third)
  const victim = await cluster.leader()
  await victim.kill9()
  await until('two thirds of it', () => acknowledged.length > 2 * third)
  victim.relaunch()
  await Promise.all(controllers)
  isDone.value = true
  await Promise.all(keepers)
  await setUp.revoke(lease)

  const last = await setUp.list()
  await until('every cache is up to date', () => {
    for (const reflector of reflectors) reflector.requestProgress()
    return reflectors.every(({ revision }) => revision >= last.revision)
  })

  expect(last.objects.filter(({ key }) => key.startsWith(`${REGISTRY}events/`))).toEqual([])
  const [history = []] = reflectors.map(({ events }) => events)
  for (const { events, faults, cache } of reflectors) {
    expect(faults).toEqual([])
    expect(events).toEqual(history)
    expect([...cache.values()].toSorted(byKey)).toEqual(last.objects)
  }
  const seen = new Set(history.map(({ key, revision }) => `${key}@${revision}`))
  expect(acknowledged.filter(({ key, revision }) => !seen.has(`${key}@${revision}`))).toEqual([])
  for (const listed of lists)
    expect(listed.objects).toEqual(stateAt(first, history, listed.revision))
  const counter = Number(last.objects.find(({ key }) => key === COUNTER)?.value)
  expect(counter).toBeGreaterThanOrEqual(increments)
  expect(counter).toBeLessThanOrEqual(increments + unknownIncrements)
  expect(reflectors.map(({ breaks }) => breaks).some((breaks) => breaks > 0)).toBe(true)
  const hashes = await cluster.hashes()
  expect(new Set(hashes.map(({ hash }) => hash)).size).toBe(1)
})

/** Increments the counter with compare-and-retry, as controllers do. */
async function count(store: ObjectStore): Promise<Written> {
  let current = await store.get(COUNTER)
  for (;;) {
    if (current === undefined) throw new Error('the counter is gone')
    const written = await store.update(current, String(Number(current.value) + 1))
    if (written.type !== 'conflict') return written
    current = written.current
  }
}

/** Returns the expected content of a list at `revision`. */
function stateAt(first: Listed, history: readonly SeenEvent[], revision: number): object[] {
  const state = new Map(first.objects.map((object) => [object.key, object]))
  for (const { isDeletion, ...object } of history) {
    if (object.revision > revision) break
    if (isDeletion) state.delete(object.key)
    else state.set(object.key, object)
  }
  return [...state.values()].toSorted(byKey)
}

function byKey(left: { readonly key: string }, right: { readonly key: string }): number {
  return left.key < right.key ? -1 : 1
}
