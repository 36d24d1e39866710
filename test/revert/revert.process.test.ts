/** Runs the revert engine on a real store, under the server's request checks and random faults. */

import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Key } from '../../src/base/key.ts'
import { keyPages, type KeyPages } from '../../src/client/reads/key-pages.ts'
import { differencesOf } from '../../src/revert/differences.ts'
import type { WritePort } from '../../src/revert/guarded-writer.ts'
import { previewOf, revert, type RevertOutcome } from '../../src/revert/revert.ts'
import * as pb from '../../src/codec/generated/etcdserverpb.ts'
import { decodeKeyValue } from '../../src/codec/generated/mvccpb.ts'
import { applyDeleteRange, applyPut, applyTxn } from '../../src/server/apply/apply-txn.ts'
import { executeRange } from '../server/support/whole-range.ts'
import { etcdError } from '../../src/server/errors.ts'
import { checkTxnRequest } from '../../src/server/services/kv/request-check.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'
import { MemoryKv } from '../server/support/memory-kv.ts'
import {
  bytes,
  deleteRequest,
  k,
  putRequest,
  rangeRequest,
  text,
} from '../server/support/requests.ts'

const ALL = { key: k('\0'), rangeEnd: k('\0') }
const LEASE = 7n
const KEYS = 'a b c d e f g h i j k l'.split(' ')

/** A put, or a deletion if it has no value. A value that starts with "leased" gets the lease. */
type Write = readonly [key: string, value: string | undefined]
type Fault = 'none' | 'request lost' | 'response lost'

class TestPort implements WritePort {
  readonly kv = new MemoryKv([LEASE])
  maxOps = 128
  maxBytes = Infinity
  faults: Fault[] = []

  get revision(): number {
    return this.kv.store.currentRevision
  }

  apply(writes: readonly Write[]): number {
    for (const [name, value] of writes) {
      const key = k(name)
      const lease = value?.startsWith('leased') ? LEASE : 0n
      if (value === undefined) applyDeleteRange(this.kv, deleteRequest({ key }))
      else applyPut(this.kv, putRequest({ key, value: bytes(value), lease }))
    }
    return this.revision
  }

  /** Maps each key to its value and mod revision. */
  state(revision = this.revision): Map<string, readonly [string, number]> {
    const { kvs } = executeRange(this.kv.store, rangeRequest(ALL), revision)
    return new Map(kvs.map(decodeKeyValue).map((kv) => [kv.key, [text(kv.value), kv.modRevision]]))
  }

  async *pages(revision: number, size = 1000): KeyPages {
    for await (const page of keyPages(this, ALL, revision)) {
      yield []
      for (let at = 0; at < page.length; at += size) yield page.slice(at, at + size)
    }
  }

  async range(input: pb.RangeRequestInput): Promise<{ kvs: Uint8Array[]; more: boolean }> {
    const request = pb.decodeRangeRequest(pb.encodeRangeRequest(input))
    return executeRange(this.kv.store, request, request.revision || this.revision)
  }

  async txn(input: pb.TxnRequestInput): Promise<pb.TxnResponse> {
    const fault = this.faults.shift()
    if (fault === 'request lost') throw etcdError('timeout')
    const encoded = pb.encodeTxnRequest(input)
    const request = pb.decodeTxnRequest(encoded)
    const error = checkTxnRequest(request, this.maxOps)
    if (error !== undefined) throw etcdError(error)
    if (encoded.length > this.maxBytes) throw etcdError('request-too-large')
    const outcome = applyTxn(this.kv, request)
    if (!outcome.ok) throw etcdError(outcome.error)
    if (fault === 'response lost') throw etcdError('timeout')
    const header = { revision: outcome.revision }
    return pb.decodeTxnResponse(pb.encodeTxnResponse({ ...outcome.response, header }))
  }

  retries(): ReturnType<WritePort['retries']> {
    return {
      async pauseAfter(error) {
        if (!String(error).includes('timed out')) throw error
      },
    }
  }
}

const writes = (...values: string[]): fc.Arbitrary<Write[]> =>
  fc.array(fc.tuple(fc.constantFrom(...KEYS), fc.constantFrom(undefined, ...values)), {
    maxLength: 20,
  })
const VALUES = ['', '1', '2', 'x'.repeat(60), 'y'.repeat(200), 'leased', 'leased too']

test('a revert reaches the past, except for leased keys and keys that changed later', async () => {
  const scenarios = fc.record({
    before: writes(...VALUES),
    mistake: writes(...VALUES),
    duringPrompt: writes(...VALUES).map((all) => all.slice(15)),
    duringRun: writes('other', 'leased by another').map((all) =>
      all.filter(([, value]) => value).slice(10),
    ),
    pageSize: fc.integer({ min: 1, max: 13 }),
    maxOps: fc.constantFrom(1, 2, 3, 128),
    maxBytes: fc.constantFrom(100, 400, Infinity),
    faults: fc.array(fc.constantFrom<Fault>('none', 'request lost', 'response lost')),
  })
  const seen = new Set<string>()
  const law = fc.asyncProperty(scenarios, async (scenario) => {
    const { pageSize, maxOps, maxBytes, faults } = scenario
    const port = Object.assign(new TestPort(), { maxOps, maxBytes, faults: [...faults] })
    const [past, base, now, last] = [
      port.apply(scenario.before),
      port.apply(scenario.mistake),
      port.apply(scenario.duringPrompt),
      port.apply(scenario.duringRun),
    ]
    const outcomes = new Map<string, RevertOutcome>()
    const pages = differencesOf({
      past: port.pages(past, pageSize),
      base: port.pages(base, 14 - pageSize),
      now: now === base ? undefined : port.pages(now, 3),
    })
    await revert(pages, port, {
      onOutcome: (key, outcome) => {
        expect(outcomes.has(key)).toBe(false)
        outcomes.set(key, outcome)
        seen.add(outcome)
      },
    })

    for (const key of KEYS) {
      const [then, reviewed, started, raced, final] = [past, base, now, last, port.revision].map(
        (revision) => port.state(revision).get(key) ?? [undefined, 0],
      ) as [Stored, Stored, Stored, Stored, Stored]
      const isLeased = ([value]: Stored): boolean => value?.startsWith('leased') === true
      const isNew = then[0] === undefined && reviewed[0] === undefined
      let expected: RevertOutcome | undefined = 'reverted'
      if (then[0] === started[0]) expected = undefined
      else if (isLeased(then)) expected = 'leased'
      else if (isLeased(started) && (isLeased(reviewed) || isNew)) expected = 'leased'
      else if (reviewed[1] !== started[1]) expected = 'conflict'
      else if ((then[0]?.length ?? 0) > maxBytes) expected = 'too-large'
      else if (started[1] !== raced[1]) expected = 'conflict'
      expect(outcomes.get(key), key).toBe(expected)
      if (expected === 'reverted') expect(final[0], key).toBe(then[0])
      else expect(final, key).toEqual(raced)
    }
  })
  await fc.assert(law, { numRuns: 200 * TEST_FACTOR })
  expect([...seen].toSorted()).toEqual(['conflict', 'leased', 'reverted', 'too-large'])
})

type Stored = readonly [value: string | undefined, modRevision: number]

/** Returns a port whose keys have all been deleted since `past`. */
function afterDeletion(count: number): { port: TestPort; past: number } {
  const port = new TestPort()
  const past = port.apply(Array.from({ length: count }, (_, i) => [`k${1e5 + i}`, 'v']))
  applyDeleteRange(port.kv, deleteRequest(ALL))
  return { port, past }
}

test('a revert of 127 keys is one revision, however its keys are paged', async () => {
  const { port, past } = afterDeletion(127)
  const revisions: number[] = []
  const pages = differencesOf({ past: port.pages(past, 5), base: port.pages(past + 1) })
  await revert(pages, port, { onOutcome: () => 0, onRevision: (one) => revisions.push(one) })
  expect(revisions).toEqual([past + 2])
  expect(port.state().size).toBe(127)
})

test('a preview counts every difference and keeps only the first ones', async () => {
  const { port, past } = afterDeletion(300)
  const base = port.apply([['new', '1']])
  const pages = differencesOf({ past: port.pages(past), base: port.pages(base) })
  const { counts, samples } = await previewOf(pages, 2)
  expect(counts).toEqual({ restore: 300, change: 0, delete: 1, leased: 0, conflict: 0 })
  expect(samples.map(({ key }) => key)).toEqual(['k100000', 'k100001', 'new'])
})

test('a revert reads little ahead of its writes, and stops after a failed one', async () => {
  const { port, past } = afterDeletion(3000)
  let [read, sent] = [0, 0]
  async function* counted(): KeyPages {
    for await (const page of port.pages(past, 100)) {
      read += page.length
      yield page
    }
  }
  const txn = port.txn.bind(port)
  port.txn = async (request) => {
    const number = ++sent
    await new Promise(setImmediate)
    if (number === 3) throw etcdError('no-space')
    return txn(request)
  }
  const reverted: Key[] = []
  const pages = differencesOf({ past: counted(), base: port.pages(past + 1) })
  const onOutcome = (key: Key): number => reverted.push(key)
  await expect(revert(pages, port, { onOutcome })).rejects.toThrow('space exceeded')
  expect(read).toBeLessThan(1600)
  expect(reverted).toHaveLength((sent - 1) * 127)
  expect(reverted).toEqual([...port.state().keys()])
})
