import { describe, expect, test } from 'vitest'

import { LeaseTable } from '../../../src/lease/lease-table.ts'
import { TIMERS_PER_SLICE } from '../../../src/lease/lessor.ts'
import { LeaseLoop, type LeaseLoopPorts } from '../../../src/server/upkeep/lease-loop.ts'
import type { ProposedRequest } from '../../../src/server/consensus/proposer.ts'
import type { ReadOutcome } from '../../../src/server/consensus/read-index.ts'
import { isSettled, ManualClock, recordingLogger, turns } from '../support/doubles.ts'
import { k } from '../support/requests.ts'
import type { Outcome } from '../../../src/server/errors.ts'

const ELECTION_MS = 1000
const TIMEOUT_MS = 7000

interface Proposal {
  readonly request: ProposedRequest
  readonly settle: (outcome: Outcome<object>) => void
}

/** A lease loop without Raft: proposals wait in a list until the test applies or fails them. */
class Subject implements LeaseLoopPorts {
  readonly clock = new ManualClock()
  /** How far the age clock was moved ahead, as by an embedded server's `advance`. */
  aheadMs = 0
  readonly ageClock = { nowMs: (): number => this.clock.nowMs() + this.aheadMs }
  readonly logger = recordingLogger()
  readonly table = new LeaseTable()
  readonly proposals: Proposal[] = []
  readonly granted: number[] = []
  readonly loop: LeaseLoop
  term: number | undefined = 1
  /** The leader, if it is another member. */
  leader: string | undefined
  confirmRead: () => Promise<ReadOutcome> = () => Promise.resolve('ready')
  #index = 0

  constructor() {
    this.loop = new LeaseLoop(this.table, this, {
      electionTimeoutMs: ELECTION_MS,
      timeoutMs: TIMEOUT_MS,
      checkpointIntervalMs: 300_000,
    })
    this.loop.onAdvanced()
  }

  isConfirmed = (): boolean => false
  heldBefore = (): number => 0
  leadingTerm = (): number | undefined => this.term

  propose = (request: ProposedRequest): Promise<Outcome<object>> =>
    new Promise((settle) => void this.proposals.push({ request, settle }))

  remoteLeader = (): string | undefined => this.leader
  renewAt: LeaseLoopPorts['renewAt'] = () => Promise.resolve(undefined)
  remainingAt: LeaseLoopPorts['remainingAt'] = () => Promise.resolve(undefined)

  onGranted = (ttl: number): void => void this.granted.push(ttl)

  grant(id: bigint, ttl: number): void {
    this.table.grant(id, ttl, ++this.#index)
  }

  grantMany(count: number, ttl: number): void {
    for (let i = 1; i <= count; i++) this.grant(BigInt(i), ttl)
  }

  /** Applies the pending proposals as the applier does, and returns them. */
  async applyAll(): Promise<ProposedRequest[]> {
    const taken = this.proposals.splice(0)
    for (const { request, settle } of taken) {
      if (request.case === 'leaseRevoke' && this.table.has(request.value.lease)) {
        this.table.revoke(request.value.lease)
      }
      if (request.case === 'leaseCheckpoint') {
        for (const { lease, remainingTtl } of request.value.leases) {
          this.table.checkpoint(lease, remainingTtl)
        }
      }
      settle({ ok: true, revision: 1, response: {} })
    }
    await turns()
    return taken.map(({ request }) => request)
  }

  async failAll(error: Extract<Outcome<object>, { ok: false }>['error']): Promise<number> {
    const taken = this.proposals.splice(0)
    for (const { settle } of taken) settle({ ok: false, error })
    await turns()
    return taken.length
  }

  /** Ticks every 100 ms, as the server does. */
  advance(ms: number): void {
    for (let passed = 0; passed < ms; passed += 100) {
      this.clock.advance(100)
      this.loop.tick(100, 0)
    }
  }

  /** Stops the process. Its overdue tick runs before it reads its sockets. */
  pause(ms: number): void {
    this.clock.advance(ms)
    this.loop.tick(100, ms - 100)
  }

  lead(term: number | undefined): void {
    this.term = term
    this.loop.onAdvanced()
  }
}

describe('expiry', () => {
  test("proposes a revocation that names the leader's term and the grant", async () => {
    const subject = new Subject()
    subject.grant(7n, 2)
    subject.advance(1900)
    expect(subject.proposals).toEqual([])
    subject.advance(100)
    const revoke = { case: 'leaseRevoke', value: { lease: 7n, term: 1, grantIndex: 1 } }
    expect(await subject.applyAll()).toEqual([revoke])
    expect([subject.loop.expiredCount, subject.loop.revokedCount]).toEqual([1, 1])
    subject.advance(5000)
    expect(subject.proposals).toEqual([])
  })

  test('a new leader expires a lease that is far down in a large table', async () => {
    const subject = new Subject()
    subject.lead(undefined)
    subject.grantMany(2 * TIMERS_PER_SLICE, 600)
    subject.grant(-1n, 2)
    subject.lead(2)
    subject.advance(2000 + ELECTION_MS)
    expect(await subject.applyAll()).toMatchObject([{ value: { lease: -1n } }])
  })

  test('drains a backlog 256 leases at a time, without waiting for ticks', async () => {
    const subject = new Subject()
    subject.grantMany(1000, 2)
    subject.advance(2000)
    const windows: number[] = []
    while (subject.proposals.length > 0) windows.push((await subject.applyAll()).length)
    expect(windows).toEqual([256, 256, 256, 232])
  })

  test('revokes fewer leases at a time if they have many keys', () => {
    const subject = new Subject()
    subject.grantMany(10, 2)
    for (let i = 0; i < 1000; i++) subject.table.setLease(k(`k${i}`), BigInt(1 + (i % 10)))
    subject.advance(2000)
    expect(subject.proposals).toHaveLength(3)
  })

  test('waits for the next tick after a failure, and logs it once', async () => {
    const subject = new Subject()
    subject.grantMany(1000, 2)
    subject.advance(2000)
    await subject.failAll('too-many-requests')
    expect(subject.proposals).toHaveLength(0)
    expect(subject.logger.messages.filter((one) => one.startsWith('failed'))).toHaveLength(1)
    subject.advance(100)
    expect(subject.proposals).toHaveLength(256)
  })

  test('retries a failed revocation, unless the lease is gone', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(2000)
    expect(await subject.failAll('timeout')).toBe(1)
    subject.advance(400)
    expect(subject.proposals).toHaveLength(0)
    subject.advance(100)
    expect(await subject.failAll('lease-not-found')).toBe(1)
    subject.advance(5000)
    expect(subject.proposals).toHaveLength(0)
    expect(subject.loop.expiredCount).toBe(0)
  })

  test('stops with the leadership, and a new leader restarts every lease', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(1900)
    subject.lead(undefined)
    subject.advance(60_000)
    expect(subject.proposals).toEqual([])
    subject.lead(5)
    subject.advance(2900)
    expect(subject.proposals).toEqual([])
    subject.advance(100)
    expect(await subject.applyAll()).toMatchObject([{ value: { lease: 1n, term: 5 } }])
  })

  test('restarts the leases in a new term, even if the member never saw itself as a follower', () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(1900)
    subject.lead(2)
    subject.advance(2900)
    expect(subject.proposals).toEqual([])
  })
})

describe('after a delay of the leader', () => {
  test.each([
    ['before', true],
    ['after', false],
  ])('a renewal that is read %s the first tick keeps its lease', async (_when, isFirst) => {
    const subject = new Subject()
    subject.grant(1n, 4)
    subject.clock.advance(8000)
    if (!isFirst) {
      subject.loop.tick(100, 7900)
      subject.advance(900)
    }
    expect(await subject.loop.renew(1n)).toEqual({ ok: true, ttl: 4 })
    subject.advance(3900)
    expect(subject.proposals).toEqual([])
  })

  test('a lease without a renewal ends an election timeout later', async () => {
    const subject = new Subject()
    subject.grant(1n, 4)
    subject.pause(8000)
    subject.advance(ELECTION_MS - 100)
    // A contender for a lock keeps its place while time remains.
    expect(await subject.loop.lookUp(1n)).toMatchObject({ remainingMs: 1 })
    expect(subject.proposals).toHaveLength(0)
    subject.advance(100)
    expect(subject.proposals).toHaveLength(1)
  })

  test('a pause before every tick keeps a lease for an election timeout of ticks', () => {
    const subject = new Subject()
    subject.grant(1n, 4)
    let pauses = 0
    for (; subject.proposals.length === 0 && pauses < 100; pauses++) subject.pause(8000)
    expect(pauses).toBe(11)
  })

  test('a second pause does not cut the allowance of a lease that falls due in it', () => {
    const subject = new Subject()
    subject.grant(1n, 10)
    subject.pause(2000)
    subject.advance(800)
    subject.pause(9000)
    subject.advance(900)
    expect(subject.proposals).toEqual([])
  })

  test('a lease that had expired before stays expired', async () => {
    const subject = new Subject()
    subject.grantMany(1000, 2)
    subject.advance(2000)
    subject.pause(8000)
    const renewal = subject.loop.renew(1000n)
    await turns()
    await subject.applyAll()
    expect(await renewal).toEqual({ ok: false, error: 'lease-not-found' })
  })

  test('no lease expires while a renewal waits for its confirmation, or soon after', async () => {
    const subject = new Subject()
    let confirm: (outcome: ReadOutcome) => void = () => undefined
    subject.confirmRead = () => new Promise((resolve) => (confirm = resolve))
    subject.grantMany(2, 2)
    const renewal = subject.loop.renew(1n)
    subject.advance(TIMEOUT_MS)
    confirm('timeout')
    expect(await renewal).toEqual({ ok: false, error: 'timeout' })
    subject.advance(900)
    expect(subject.proposals).toEqual([])
    subject.advance(100)
    expect(await subject.applyAll()).toMatchObject([{ value: { lease: 2n } }])
    // The holder of the other one has a whole TTL to try again.
    subject.advance(900)
    expect(subject.proposals).toEqual([])
    subject.advance(100)
    expect(await subject.applyAll()).toMatchObject([{ value: { lease: 1n } }])
  })

  test.each<[string, (subject: Subject) => void]>([
    ['a slow tick at rest', ({ clock, loop }) => (clock.advance(2000), loop.tick(2000, 0))],
    ['a moved age clock', (subject) => ((subject.aheadMs = 2000), subject.advance(100))],
    [
      'the pause of an embedded server',
      (subject) => {
        for (let i = 0; i < 20; i++) {
          subject.clock.advance(100)
          subject.loop.skipTick(100, 0)
        }
        subject.advance(100)
      },
    ],
  ])('%s earns no allowance', (_what, pass) => {
    const subject = new Subject()
    subject.grant(1n, 2)
    pass(subject)
    expect(subject.proposals).toHaveLength(1)
  })
})

describe('a renewal', () => {
  test('a renewal gets an expired lease revoked ahead of the backlog, once', async () => {
    const subject = new Subject()
    subject.grantMany(3000, 2)
    subject.clock.advance(1)
    subject.grant(5000n, 2)
    subject.advance(2100)
    const renewals = Promise.all([subject.loop.renew(5000n), subject.loop.renew(5000n)])
    await turns()
    expect(subject.proposals).toHaveLength(257)
    await subject.applyAll()
    expect(await isSettled(renewals)).toBe(true)
  })

  test('returns the TTL after the leadership is confirmed', async () => {
    const subject = new Subject()
    let confirm: (outcome: ReadOutcome) => void = () => undefined
    subject.confirmRead = () => new Promise((resolve) => (confirm = resolve))
    subject.grant(1n, 2)
    subject.clock.advance(1500)
    const renewed = subject.loop.renew(1n)
    expect(await isSettled(renewed)).toBe(false)
    subject.clock.advance(499)
    confirm('ready')
    expect(await renewed).toEqual({ ok: true, ttl: 2 })
    expect(subject.loop.renewedCount).toBe(1)
    subject.advance(1900)
    expect(subject.proposals).toEqual([])
  })

  test('accepts a confirmation from a slow network', async () => {
    const subject = new Subject()
    subject.confirmRead = () => {
      subject.advance(2 * ELECTION_MS)
      return Promise.resolve('ready')
    }
    subject.grant(1n, 10)
    expect(await subject.loop.renew(1n)).toEqual({ ok: true, ttl: 10 })
  })

  test('ignores a confirmation from before a pause of an election timeout', async () => {
    const subject = new Subject()
    let asked = 0
    subject.confirmRead = () => {
      if (++asked === 1) subject.clock.advance(ELECTION_MS)
      return Promise.resolve('ready')
    }
    subject.grant(1n, 10)
    expect(await subject.loop.renew(1n)).toEqual({ ok: true, ttl: 10 })
    expect(asked).toBe(2)
  })

  test.each(['timeout', 'stopped'] as const)(
    'fails with %s if the leadership is not confirmed',
    async (why) => {
      const subject = new Subject()
      subject.grant(1n, 2)
      subject.confirmRead = () => Promise.resolve(why)
      expect(await subject.loop.renew(1n)).toEqual({ ok: false, error: why })
    },
  )

  test('reports an unknown lease', async () => {
    const subject = new Subject()
    expect(await subject.loop.renew(1n)).toEqual({ ok: false, error: 'lease-not-found' })
  })

  test('waits until an expired lease is revoked', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(2000)
    const renewals = [subject.loop.renew(1n), subject.loop.renew(1n)]
    expect(await isSettled(Promise.race(renewals))).toBe(false)
    await subject.applyAll()
    const gone = { ok: false, error: 'lease-not-found' }
    expect(await Promise.all(renewals)).toEqual([gone, gone])
  })

  test('succeeds for an expired lease if a new leader extends it', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(2000)
    const renewal = subject.loop.renew(1n)
    await turns()
    subject.lead(2)
    expect(await renewal).toEqual({ ok: true, ttl: 2 })
  })

  test('waits no longer than the timeout for a revocation, or for a leader', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(2000)
    const expired = subject.loop.renew(1n)
    await turns()
    subject.advance(TIMEOUT_MS - 100)
    expect(await isSettled(expired)).toBe(false)
    subject.advance(100)
    expect(await expired).toEqual({ ok: false, error: 'timeout' })
    subject.lead(undefined)
    const leaderless = subject.loop.renew(1n)
    await turns()
    subject.advance(TIMEOUT_MS)
    expect(await leaderless).toEqual({ ok: false, error: 'timeout' })
  })

  test('waits for this member to lead', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.lead(undefined)
    const renewal = subject.loop.renew(1n)
    const lookup = subject.loop.lookUp(1n)
    expect(await isSettled(renewal)).toBe(false)
    subject.lead(2)
    expect(await renewal).toEqual({ ok: true, ttl: 2 })
    expect(await lookup).toMatchObject({ ok: true, remainingMs: 3000 })
  })

  test('renews at once only on a confirmed leader, and only a live lease without a checkpoint', () => {
    const subject = new Subject()
    for (const id of [1n, 2n, 3n]) subject.grant(id, 2)
    subject.table.checkpoint(2n, 1)
    subject.advance(1500)
    expect(subject.loop.renewAtOnce(3n)).toBeUndefined()
    subject.isConfirmed = () => true
    expect([1n, 2n, 4n].map((id) => subject.loop.renewAtOnce(id))).toEqual([
      2,
      undefined,
      undefined,
    ])
    subject.advance(1000)
    expect([1n, 3n].map((id) => subject.loop.renewAtOnce(id))).toEqual([2, undefined])
    expect(subject.loop.renewedCount).toBe(2)
    subject.lead(undefined)
    expect(subject.loop.renewAtOnce(1n)).toBeUndefined()
  })

  test("responds only after the lease's checkpoint is cleared in the log", async () => {
    const subject = new Subject()
    subject.grant(1n, 1000)
    subject.advance(300_000)
    const remaining = (await subject.applyAll())[0]
    expect(remaining).toMatchObject({
      case: 'leaseCheckpoint',
      value: { term: 1, leases: [{ lease: 1n, grantIndex: 1, remainingTtl: 700 }] },
    })
    const renewal = subject.loop.renew(1n)
    expect(await isSettled(renewal)).toBe(false)
    expect(await subject.applyAll()).toMatchObject([{ value: { leases: [{ remainingTtl: 0 }] } }])
    expect(await renewal).toEqual({ ok: true, ttl: 1000 })
    const next = subject.loop.renew(1n)
    expect(await next).toEqual({ ok: true, ttl: 1000 })
    expect(subject.proposals).toEqual([])
  })

  test('reports a lease as gone that was revoked while its checkpoint was being cleared', async () => {
    const subject = new Subject()
    subject.grant(1n, 1000)
    subject.advance(300_000)
    await subject.applyAll()
    const renewal = subject.loop.renew(1n)
    await turns()
    subject.table.revoke(1n)
    subject.proposals.splice(0)[0]?.settle({ ok: true, revision: 1, response: {} })
    expect(await renewal).toEqual({ ok: false, error: 'lease-not-found' })
  })

  test('fails, like every other pending request, when the server stops', async () => {
    const subject = new Subject()
    subject.grant(1n, 2)
    subject.advance(2000)
    const renewal = subject.loop.renew(1n)
    await turns()
    subject.loop.stop()
    expect(await renewal).toEqual({ ok: false, error: 'stopped' })
    expect(await subject.loop.renew(1n)).toEqual({ ok: false, error: 'stopped' })
  })
})

describe('on a follower', () => {
  const LEADER = '00000000000000b2'

  function follower(): Subject {
    const subject = new Subject()
    subject.grant(1n, 10)
    subject.term = undefined
    subject.leader = LEADER
    subject.loop.onAdvanced()
    return subject
  }

  test('a lookup waits for a grant that this member has not yet applied', async () => {
    const subject = follower()
    let confirm: (outcome: ReadOutcome) => void = () => undefined
    subject.confirmRead = () => new Promise((resolve) => (confirm = resolve))
    subject.remainingAt = async () => ({ ok: true, remainingMs: 5000 })
    const lookup = subject.loop.lookUp(2n)
    await turns()
    subject.grant(2n, 5)
    confirm('ready')
    expect(await lookup).toMatchObject({ lease: { id: 2n }, remainingMs: 5000 })
  })

  test('a renewal is forwarded to the leader', async () => {
    const subject = follower()
    const asked: unknown[] = []
    subject.renewAt = async (leader, id) => {
      asked.push([leader, id])
      return { ok: true, ttl: 10 }
    }
    expect(await subject.loop.renew(1n)).toEqual({ ok: true, ttl: 10 })
    expect(asked).toEqual([[LEADER, 1n]])
    subject.renewAt = async () => ({ ok: false, error: 'lease-not-found' })
    expect(await subject.loop.renew(1n)).toEqual({ ok: false, error: 'lease-not-found' })
  })

  test.each([undefined, { ok: false, error: 'not-leader' } as const])(
    'a request without a response is retried on the current leader',
    async (answer) => {
      const subject = follower()
      const asked: string[] = []
      subject.renewAt = async (leader) => {
        asked.push(leader)
        return asked.length < 3 ? answer : { ok: true, ttl: 10 }
      }
      const renewal = subject.loop.renew(1n)
      await turns(2)
      subject.advance(100)
      await turns(2)
      expect(asked).toEqual([LEADER, LEADER])
      subject.leader = '00000000000000c3'
      subject.loop.onLeader()
      expect(await renewal).toEqual({ ok: true, ttl: 10 })
      expect(asked[2]).toBe('00000000000000c3')
    },
  )

  test('a renewal goes to a new leader without waiting for the frozen one', async () => {
    const subject = follower()
    subject.renewAt = (leader) =>
      leader === LEADER ? new Promise(() => undefined) : Promise.resolve({ ok: true, ttl: 10 })
    const renewal = subject.loop.renew(1n)
    subject.leader = '00000000000000c3'
    subject.loop.onLeader()
    expect(await isSettled(renewal)).toBe(true)
    expect(await renewal).toEqual({ ok: true, ttl: 10 })
  })

  test('a renewal without a response times out', async () => {
    const subject = follower()
    const renewal = subject.loop.renew(1n)
    for (let i = 0; i <= TIMEOUT_MS / 100; i++) {
      await turns(2)
      subject.advance(100)
    }
    expect(await renewal).toEqual({ ok: false, error: 'timeout' })
  })

  test('a renewal waits until a leader is known', async () => {
    const subject = follower()
    subject.leader = undefined
    subject.renewAt = async () => ({ ok: true, ttl: 10 })
    const renewal = subject.loop.renew(1n)
    expect(await isSettled(renewal)).toBe(false)
    subject.leader = LEADER
    subject.loop.onLeader()
    expect(await renewal).toEqual({ ok: true, ttl: 10 })
  })

  test('the lease is looked up locally, and its remaining TTL on the leader', async () => {
    const subject = follower()
    subject.remainingAt = async () => ({ ok: true, remainingMs: 4321 })
    const lease = subject.table.get(1n)
    expect(await subject.loop.lookUp(1n)).toEqual({ ok: true, lease, remainingMs: 4321 })
    subject.remainingAt = async () => ({ ok: false, error: 'lease-not-found' })
    expect(await subject.loop.lookUp(1n)).toMatchObject({ ok: true, lease: undefined })
  })

  test('a forwarded request is rejected at once, because this member does not lead', async () => {
    const subject = follower()
    const refused = { ok: false, error: 'not-leader' }
    expect(await subject.loop.renewForMember(1n)).toEqual(refused)
    expect(await subject.loop.remainingForMember(1n)).toEqual(refused)
  })
})

test("the leader handles a forwarded request like a client's", async () => {
  const subject = new Subject()
  subject.grant(1n, 10)
  subject.advance(3000)
  expect(await subject.loop.remainingForMember(1n)).toEqual({ ok: true, remainingMs: 7000 })
  expect(await subject.loop.renewForMember(1n)).toEqual({ ok: true, ttl: 10 })
  expect(await subject.loop.remainingForMember(1n)).toEqual({ ok: true, remainingMs: 10_000 })
  const gone = { ok: false, error: 'lease-not-found' }
  expect(await subject.loop.renewForMember(2n)).toEqual(gone)
  expect(await subject.loop.remainingForMember(2n)).toEqual(gone)
})

test('one entry saves the remaining TTLs of many leases, and only one is in flight', async () => {
  const subject = new Subject()
  subject.grantMany(1500, 1000)
  subject.advance(300_000)
  expect(subject.proposals).toHaveLength(1)
  subject.advance(1000)
  expect(subject.proposals).toHaveLength(1)
  expect((await subject.applyAll())[0]).toMatchObject({ value: { leases: { length: 1000 } } })
  subject.advance(100)
  expect((await subject.applyAll())[0]).toMatchObject({ value: { leases: { length: 500 } } })
})

test.each([
  [1000, 2],
  [100, 1],
  [5000, 8],
])('with an election timeout of %i ms the smallest TTL is %i s', (electionTimeoutMs, ttl) => {
  const subject = new Subject()
  const loop = new LeaseLoop(new LeaseTable(), subject, {
    electionTimeoutMs,
    timeoutMs: TIMEOUT_MS,
    checkpointIntervalMs: 300_000,
  })
  expect(loop.minimumTtl).toBe(ttl)
})
