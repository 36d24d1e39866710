/**
 * Sends random scripts of lock contenders and election candidates to a real etcd and this server,
 * step by step. The same calls must return after the same steps with the same responses, and
 * observers must see the same.
 *
 * The scripts avoid one known difference. When a contender loses its key, etcd reports that only
 * when its turn comes, and never reports it to a candidate.
 *
 * QUORATE_TEST_SEED selects other scripts, and QUORATE_TEST_FACTOR multiplies their number.
 */

import fc from 'fast-check'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { differenceBetween, show } from '../../support/comparison/compare-responses.ts'
import { peculiaritiesOf } from '../../support/comparison/etcd-versions.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import type {
  CallResult,
  Message,
  OpenCall,
  TestStream,
} from '../../support/clients/grpc-client.ts'
import { findEtcd, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { until } from '../../support/until.ts'
import { bytes } from '../../support/bytes.ts'

const RUNS = 8 * TEST_FACTOR

const LOCK = '/v3lockpb.Lock/Lock'
const UNLOCK = '/v3lockpb.Lock/Unlock'
const CAMPAIGN = '/v3electionpb.Election/Campaign'
const PROCLAIM = '/v3electionpb.Election/Proclaim'
const LEADER = '/v3electionpb.Election/Leader'
const OBSERVE = '/v3electionpb.Election/Observe'
const RESIGN = '/v3electionpb.Election/Resign'

const LEASES = ['1', '16', '-5', '9223372036854775807', '-9223372036854775808']
const etcd = findEtcd()

type Action = 'enter' | 'leave' | 'revoke' | 'go-away' | 'look' | 'proclaim' | 'again'

interface Step {
  readonly action: Action
  readonly lease: string
  readonly value: string
}

const script = fc.array(
  fc.record({
    action: fc.constantFrom<Action>(
      ...(['enter', 'enter', 'enter', 'enter', 'leave', 'leave'] as const),
      ...(['revoke', 'go-away', 'look', 'proclaim', 'again'] as const),
    ),
    lease: fc.constantFrom(...LEASES),
    value: fc.constantFrom('', 'v', 'w'),
  }),
  { minLength: 10, maxLength: 40, size: 'max' },
)

function keyOf(name: string, lease: string): string {
  return `${name}/${BigInt(lease).toString(16)}`
}

/** One server and its pending calls. */
class Side {
  readonly client: GrpcClient
  readonly waiting = new Map<string, OpenCall>()
  readonly places = new Map<string, Message>()
  observer: TestStream | undefined
  readonly observed: Message[] = []

  constructor(endpoint: string) {
    this.client = new GrpcClient(endpoint)
  }

  async queue(name: string): Promise<string[]> {
    const range = { key: bytes(`${name}/`), range_end: bytes(`${name}0`), sort_target: 'CREATE' }
    const { kvs } = await this.client.ok('KV.Range', { ...range, sort_order: 'ASCEND' })
    return kvs.map(({ key }: Message) => key.toString('latin1'))
  }

  observe(name: string): void {
    this.observer?.cancel()
    this.observed.length = 0
    this.observer = this.client.stream(OBSERVE, { name: bytes(name) })
  }

  /** Reads until the observer has received the leader that Leader returns now. */
  async awaitLeader(leader: CallResult): Promise<void> {
    if (!leader.ok || this.observer === undefined) return
    while (show(this.observed.at(-1)?.['kv']) !== show(leader.response['kv'])) {
      const message = await this.observer.next()
      if ('code' in message) throw new Error(`Observe ended with ${show(message)}`)
      this.observed.push(message)
    }
  }
}

describe.skipIf(isMissing(etcd))(suiteName('locks and elections side by side', etcd), () => {
  const bed = new TestBed()
  let reference: Side
  let ours: Side
  let scripts = 0
  let compared = 0

  beforeAll(async () => {
    const servers = await Promise.all([bed.startEtcd(programOf(etcd)), bed.startQuorate()])
    const [first, second] = servers.map(({ endpoint }) => new Side(endpoint))
    if (first === undefined || second === undefined) throw new Error('unreachable')
    reference = first
    ours = second
  })
  afterAll(async () => {
    for (const side of [reference, ours]) side.client.close()
    await bed.cleanUp()
  })

  async function both<T>(ask: (side: Side) => T | Promise<T>): Promise<[T, T]> {
    return await Promise.all([ask(reference), ask(ours)])
  }

  function compare(method: string, request: Message, answers: [CallResult, CallResult]): void {
    compared++
    const rules = peculiaritiesOf(programOf(etcd))
    const difference = differenceBetween(method, request, ...answers, rules)
    if (difference !== undefined) throw new Error(difference)
  }

  async function send(method: string, request: Message): Promise<CallResult> {
    const answers = await both((side) => side.client.call(method, request))
    compare(method, request, answers)
    return answers[0]
  }

  async function queueIs(name: string, leases: readonly string[]): Promise<void> {
    const keys = show(leases.map((lease) => keyOf(name, lease)))
    await both((side) =>
      until(`the queue is ${keys}`, async () => show(await side.queue(name)) === keys),
    )
  }

  async function grantAll(): Promise<void> {
    for (const ID of LEASES) {
      await both((side) => side.client.call('Lease.LeaseRevoke', { ID }))
      await both((side) => side.client.ok('Lease.LeaseGrant', { ID, TTL: 10_000 }))
    }
  }

  /** The method that contenders wait in, and their other calls. */
  interface Game {
    readonly enterMethod: string
    readonly enter: (name: string, step: Step) => Message
    /** The call with which the first in the queue ends its turn. */
    readonly leave: (name: string, lease: string, side: Side) => [method: string, request: Message]
    /** Calls that do not change the queue. */
    readonly other: (name: string, step: Step) => Promise<void>
  }

  async function play(game: Game, steps: readonly Step[]): Promise<void> {
    await grantAll()
    const name = `game${scripts++}`
    let queue: string[] = []
    const observes = game.enterMethod === CAMPAIGN
    if (observes) await both((side) => side.observe(name))
    for (const step of steps) {
      const { action, lease } = step
      const isFirst = queue[0] === lease
      const waits = queue.includes(lease) && !isFirst
      if (action === 'enter' && !queue.includes(lease)) {
        const request = game.enter(name, step)
        await both((side) => {
          side.waiting.set(lease, side.client.begin(game.enterMethod, request))
        })
        queue.push(lease)
      } else if (action === 'again' && isFirst) {
        const request = game.enter(name, step)
        // A repeated call writes its key again here, so etcd gets the same write as a put.
        const key = bytes(keyOf(name, lease))
        await reference.client.ok('KV.Put', { key, lease, value: request['value'] })
        await send(game.enterMethod, request)
      } else if (action === 'leave' && isFirst) {
        const answers = await both((side) => side.client.call(...game.leave(name, lease, side)))
        compare(game.leave(name, lease, reference)[0], { name, lease }, answers)
        queue = queue.filter((other) => other !== lease)
      } else if (action === 'revoke' && isFirst) {
        await send('Lease.LeaseRevoke', { ID: lease })
        await send('Lease.LeaseGrant', { ID: lease, TTL: 10_000 })
        queue = queue.filter((other) => other !== lease)
      } else if (action === 'go-away' && waits) {
        await both((side) => side.waiting.get(lease)?.cancel())
        await both((side) => side.waiting.delete(lease))
        queue = queue.filter((other) => other !== lease)
      } else if (action === 'look' || action === 'proclaim') {
        await game.other(name, step)
      }
      await queueIs(name, queue)
      await grantTurn(game, queue[0], { name, ...step })
      if (observes) await observersAgree(name)
    }
    await both((side) => {
      for (const call of side.waiting.values()) call.cancel()
      side.waiting.clear()
      side.observer?.cancel()
    })
  }

  /** Checks that only the first in the queue got a response, and the same one on both sides. */
  async function grantTurn(game: Game, first: string | undefined, step: Message): Promise<void> {
    if (first !== undefined && reference.waiting.has(first)) {
      const answers = await both(async (side) => await side.waiting.get(first)!.result)
      compare(game.enterMethod, step, answers)
      await both((side) => side.waiting.delete(first))
      for (const [side, answer] of [reference, ours].map((one, i) => [one, answers[i]] as const)) {
        if (answer?.ok === true) side.places.set(first, answer.response)
      }
    }
    for (const side of [reference, ours]) {
      const answered = [...side.waiting.values()].map(({ result }) => result)
      const winner = await Promise.race([...answered, sleep(0).then(() => 'nobody')])
      expect(winner).toBe('nobody')
    }
  }

  async function observersAgree(name: string): Promise<void> {
    const leader = await send(LEADER, { name: bytes(name) })
    await both((side) => side.awaitLeader(leader))
    expect(ours.observed.map(withoutIdentity)).toEqual(reference.observed.map(withoutIdentity))
  }

  async function check(game: Game): Promise<void> {
    const { versionText } = programOf(etcd)
    console.log(
      `${game.enterMethod} beside etcd ${versionText}: seed ${TEST_SEED}, ${RUNS} scripts`,
    )
    await fc.assert(
      fc.asyncProperty(script, (steps) => play(game, steps)),
      { numRuns: RUNS },
    )
    console.log(`${game.enterMethod} beside etcd ${versionText}: ${compared} responses compared`)
  }

  it('Lock and Unlock respond as in etcd', async () => {
    await check({
      enterMethod: LOCK,
      enter: (name, { lease }) => ({ name: bytes(name), lease }),
      leave: (name, lease) => [UNLOCK, { key: bytes(keyOf(name, lease)) }],
      other: async (name, { lease }) => {
        await send(LOCK, { name: bytes(name), lease: '77' })
        await send(UNLOCK, { key: bytes(`${name}x/${lease}`) })
        await send(UNLOCK, {})
      },
    })
  })

  it('Campaign, Proclaim, Leader, Observe and Resign respond as in etcd', async () => {
    await check({
      enterMethod: CAMPAIGN,
      enter: (name, { lease, value }) => ({ name: bytes(name), lease, value: bytes(value) }),
      leave: (_name, lease, side) => [RESIGN, { leader: side.places.get(lease)?.['leader'] }],
      other: async (name, { lease, value, action }) => {
        const leader = reference.places.get(lease)?.['leader']
        const place = { name: bytes(name), key: bytes(keyOf(name, lease)), rev: 1, lease }
        if (action === 'proclaim' && leader !== undefined && leader.name.equals(bytes(name))) {
          await send(PROCLAIM, { leader, value: bytes(value) })
        }
        await send(PROCLAIM, { leader: place, value: bytes(value) })
        await send(PROCLAIM, { leader: { ...place, lease: '77' }, value: bytes(value) })
        await send(PROCLAIM, { leader: { ...place, key: bytes('') } })
        await send(PROCLAIM, { value: bytes(value) })
        await send(RESIGN, { leader: place })
        await send(RESIGN, { leader: { ...place, key: bytes('') } })
        await send(RESIGN, {})
        await send(LEADER, { name: bytes(`${name}x`) })
        await send(CAMPAIGN, { name: bytes(name), lease: '77', value: bytes(value) })
      },
    })
  })

  it('a contender without a lease gets one of 60 s in its key', async () => {
    for (const { client } of [reference, ours]) {
      const { key } = await client.ok(LOCK, { name: bytes('leaseless') })
      const [, hex] = key.toString('latin1').split('/')
      const ttl = await client.ok('Lease.LeaseTimeToLive', { ID: BigInt(`0x${hex}`).toString() })
      expect(ttl).toMatchObject({ grantedTTL: '60' })
    }
  })

  it('an oversized request is refused as in etcd', async () => {
    await grantAll()
    await send(LOCK, { name: Buffer.alloc(1_572_864), lease: '1' })
    await send(CAMPAIGN, { name: bytes('large'), lease: '1', value: Buffer.alloc(1_600_000) })
  })
})

function withoutIdentity({ header, kv }: Message): Message {
  return { revision: header.revision, kv: { ...kv } }
}
