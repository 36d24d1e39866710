import { describe, expect, test } from 'vitest'

import { Leadership } from '../../../src/server/consensus/leadership.ts'
import type { RaftNode } from '../../../src/server/consensus/raft-node.ts'
import { isSettled, ManualClock } from '../support/doubles.ts'

const SELF = '00000000000000a1'
const OTHER = '00000000000000b2'

class Office {
  readonly memberId = SELF
  leader = SELF
  term = 4
  /** The term of the last applied entry. */
  appliedTerm = 4
  heir: 'started' | 'not-yet' | 'alone' = 'started'
  handOvers = 0
  isHandingOver = false
  isCandidate = false
  readonly asked: string[] = []

  get isLeader(): boolean {
    return this.leader === SELF
  }

  get mayLead(): boolean {
    return this.isLeader || this.isCandidate
  }

  transferLeadership(to: string): object {
    this.asked.push(to)
    if (!this.isLeader) return { ok: false, error: 'not-leader' }
    return to === OTHER ? { ok: true } : { ok: false, error: 'not-voter' }
  }

  handOver(): 'started' | 'not-yet' | 'alone' {
    this.handOvers++
    return this.heir
  }
}

function setUp(): { office: Office; clock: ManualClock; leadership: Leadership } {
  const office = new Office()
  const clock = new ManualClock()
  const leadership = new Leadership(
    office as unknown as RaftNode,
    clock,
    1000,
    () => office.appliedTerm,
  )
  return { office, clock, leadership }
}

describe('a transfer', () => {
  test('succeeds when the target leads, and not when another member does', async () => {
    const { office, leadership } = setUp()
    const transfer = leadership.transferTo(OTHER)
    for (const leader of ['', '00000000000000c3']) {
      office.leader = leader
      leadership.onChange()
      expect(await isSettled(transfer)).toBe(false)
    }
    office.leader = OTHER
    leadership.onChange()
    expect(await transfer).toEqual({ ok: true })
  })

  test('succeeds at once if the target already leads', async () => {
    const { office, leadership } = setUp()
    expect(await leadership.transferTo(SELF)).toEqual({ ok: true })
    expect(office.asked).toEqual([])
  })

  test('fails if it does not finish within an election timeout', async () => {
    const { clock, leadership } = setUp()
    const transfer = leadership.transferTo(OTHER)
    clock.advance(999)
    leadership.tick()
    expect(await isSettled(transfer)).toBe(false)
    clock.advance(1)
    leadership.tick()
    expect(await transfer).toEqual({ ok: false, error: 'transfer-timeout' })
  })

  test('fails when the server stops', async () => {
    const { leadership } = setUp()
    const transfer = leadership.transferTo(OTHER)
    leadership.stop()
    expect(await transfer).toEqual({ ok: false, error: 'stopped' })
  })

  test('fails on a non-leader, and for a target without a vote', async () => {
    const { office, leadership } = setUp()
    const badTarget = { ok: false, error: 'bad-leader-transferee' }
    expect(await leadership.transferTo('00000000000000c3')).toEqual(badTarget)
    office.leader = '00000000000000c3'
    expect(await leadership.transferTo(OTHER)).toEqual({ ok: false, error: 'not-leader' })
  })
})

function whenAnotherLeads(
  office: Office,
  leadership: Leadership,
  done: Promise<boolean>,
): Promise<boolean> {
  office.leader = OTHER
  leadership.onChange()
  return done
}

describe('handing over', () => {
  test('waits until another member leads, however long the election takes', async () => {
    const { office, leadership } = setUp()
    const done = leadership.handOver('the test wants it', 500)
    office.leader = ''
    leadership.onChange()
    expect(await isSettled(done)).toBe(false)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('waits until the next leader has committed an entry', async () => {
    const { office, leadership } = setUp()
    const done = leadership.handOver('the test wants it', 500)
    office.leader = OTHER
    office.term = 5
    leadership.onChange()
    expect(await isSettled(done)).toBe(false)
    office.appliedTerm = 5
    leadership.onChange()
    expect(await done).toBe(true)
  })

  test('waits for an election in which this member is a candidate, and hands over if it wins', async () => {
    const { office, leadership } = setUp()
    office.leader = ''
    office.isCandidate = true
    const done = leadership.handOver('the test wants it', 500)
    expect(await isSettled(done)).toBe(false)
    expect(office.handOvers).toBe(0)
    office.leader = SELF
    leadership.onChange()
    expect(await isSettled(done)).toBe(false)
    expect(office.handOvers).toBe(1)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('waits for a transfer that is already running', async () => {
    const { office, leadership } = setUp()
    office.heir = 'not-yet'
    office.isHandingOver = true
    const done = leadership.handOver('the test wants it', 500)
    expect(await isSettled(done)).toBe(false)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('picks another successor if the first one has exited', async () => {
    const { office, clock, leadership } = setUp()
    const done = leadership.handOver('the test wants it', 500)
    office.isHandingOver = true
    clock.advance(100)
    leadership.tick()
    expect(await isSettled(done)).toBe(false)
    expect(office.handOvers).toBe(1)
    office.isHandingOver = false
    clock.advance(100)
    leadership.tick()
    expect(await isSettled(done)).toBe(false)
    expect(office.handOvers).toBe(2)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('gives up at its deadline', async () => {
    const { clock, leadership } = setUp()
    const done = leadership.handOver('the test wants it', 500)
    clock.advance(500)
    leadership.tick()
    expect(await done).toBe(false)
  })

  test('returns at once without a successor, or when another member leads', async () => {
    const { office, leadership } = setUp()
    office.heir = 'alone'
    expect(await leadership.handOver('the test wants it', 500)).toBe(false)
    office.leader = OTHER
    office.heir = 'started'
    expect(await leadership.handOver('the test wants it', 500)).toBe(true)
  })

  test('retries on every tick while no voter is active', async () => {
    const { office, clock, leadership } = setUp()
    office.heir = 'not-yet'
    const done = leadership.handOver('the test wants it', 500)
    expect(office.handOvers).toBe(1)
    clock.advance(100)
    office.heir = 'started'
    leadership.tick()
    expect(await isSettled(done)).toBe(false)
    expect(office.handOvers).toBe(2)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('eventually gives up if no voter becomes active', async () => {
    const { office, clock, leadership } = setUp()
    office.heir = 'not-yet'
    const done = leadership.handOver('the test wants it', 500)
    clock.advance(500)
    leadership.tick()
    expect(await done).toBe(false)
  })
})
