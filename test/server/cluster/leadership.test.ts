import { describe, expect, test } from 'vitest'

import {
  Leadership,
  type LeadershipPorts,
  type ReasonToLeave,
} from '../../../src/server/cluster/leadership.ts'
import type { RaftNode } from '../../../src/server/consensus/raft-node.ts'
import { isSettled, ManualClock, recordingLogger, turns } from '../support/doubles.ts'
import { NodeHarness, OTHERS } from '../support/raft-node.ts'

const SELF = '00000000000000a1'
const OTHER = '00000000000000b2'

class Office {
  readonly memberId = SELF
  leader = SELF
  term = 4
  /** The term of the last applied entry. */
  appliedTerm = 4
  isSoleVoter = false
  isOtherActive = true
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

  status(): object {
    const other = { isLearner: false, recentActive: this.isOtherActive, state: 'StateProbe' }
    return {
      progress: new Map(this.isLeader ? [[OTHER, other]] : []),
      leadTransferee: this.isHandingOver ? OTHER : '',
    }
  }
}

/** The detectors report the reasons that are in `reasons`. */
function portsOf(raftNode: RaftNode, reasons = new Set<ReasonToLeave>()): LeadershipPorts {
  return {
    raftNode,
    detectors: {
      'its disk stalls': () => reasons.has('its disk stalls'),
      'its state is corrupt': () => reasons.has('its state is corrupt'),
      'its disk cannot keep up': () => reasons.has('its disk cannot keep up'),
      'its state is far behind': () => reasons.has('its state is far behind'),
      'its entries are lost': () => reasons.has('its entries are lost'),
    },
    appliedTerm: () => 0,
    intakeOf: async () => ({ isBelowLowWater: true, isBusy: false }),
    isConnected: () => true,
    clock: new ManualClock(),
    logger: recordingLogger(),
    electionTimeoutMs: 1000,
  }
}

function setUp(): { office: Office; clock: ManualClock; leadership: Leadership } {
  const office = new Office()
  const clock = new ManualClock()
  const appliedTerm = (): number => office.appliedTerm
  const ports = { ...portsOf(office as unknown as RaftNode), clock, appliedTerm }
  return { office, clock, leadership: new Leadership(ports) }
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
    leadership.tick(100)
    expect(await isSettled(transfer)).toBe(false)
    clock.advance(1)
    leadership.tick(100)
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
    const done = leadership.handOver(500)
    office.leader = ''
    leadership.onChange()
    expect(await isSettled(done)).toBe(false)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('waits until the next leader has committed an entry', async () => {
    const { office, leadership } = setUp()
    const done = leadership.handOver(500)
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
    const done = leadership.handOver(500)
    expect(await isSettled(done)).toBe(false)
    expect(office.asked).toHaveLength(0)
    office.leader = SELF
    leadership.onChange()
    expect(await isSettled(done)).toBe(false)
    expect(office.asked).toHaveLength(1)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('waits for a transfer that is already running', async () => {
    const { office, leadership } = setUp()
    office.isHandingOver = true
    const done = leadership.handOver(500)
    expect(await isSettled(done)).toBe(false)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('picks another successor if the first one has exited', async () => {
    const { office, clock, leadership } = setUp()
    const done = leadership.handOver(500)
    office.isHandingOver = true
    clock.advance(100)
    leadership.tick(100)
    expect(await isSettled(done)).toBe(false)
    expect(office.asked).toHaveLength(1)
    office.isHandingOver = false
    clock.advance(100)
    leadership.tick(100)
    expect(await isSettled(done)).toBe(false)
    expect(office.asked).toHaveLength(2)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('gives up at its deadline', async () => {
    const { clock, leadership } = setUp()
    const done = leadership.handOver(500)
    clock.advance(500)
    leadership.tick(100)
    expect(await done).toBe(false)
  })

  test('returns at once without a successor, or when another member leads', async () => {
    const { office, leadership } = setUp()
    office.isSoleVoter = true
    expect(await leadership.handOver(500)).toBe(false)
    office.leader = OTHER
    expect(await leadership.handOver(500)).toBe(true)
  })

  test('retries on every tick while no voter is active', async () => {
    const { office, clock, leadership } = setUp()
    office.isOtherActive = false
    const done = leadership.handOver(500)
    expect(office.asked).toHaveLength(0)
    clock.advance(100)
    office.isOtherActive = true
    leadership.tick(100)
    expect(await isSettled(done)).toBe(false)
    expect(office.asked).toHaveLength(1)
    expect(await whenAnotherLeads(office, leadership, done)).toBe(true)
  })

  test('eventually gives up if no voter becomes active', async () => {
    const { office, clock, leadership } = setUp()
    office.isOtherActive = false
    const done = leadership.handOver(500)
    clock.advance(500)
    leadership.tick(100)
    expect(await done).toBe(false)
  })
})

describe('a leader with a reason to leave', () => {
  const [SECOND, THIRD] = OTHERS

  /** Both followers have the whole log. */
  async function leading(reason: ReasonToLeave, ports: Partial<LeadershipPorts> = {}) {
    const harness = await NodeHarness.leadingOthers()
    harness.acknowledge(THIRD, 1)
    const reasons = new Set([reason])
    const leadership = new Leadership({ ...portsOf(harness.node, reasons), ...ports })
    const transferee = (): string => harness.raw.status().leadTransferee
    const tick = async (afterMs = 100): Promise<void> => {
      leadership.tick(afterMs)
      await turns(3)
    }
    const failTransfer = (): void => harness.node.reportProcessExit(transferee())
    return { harness, reasons, transferee, tick, failTransfer }
  }

  test('hands over, once, to the voter with the longest log', async () => {
    const logger = recordingLogger()
    const { harness, transferee, tick } = await leading('its disk stalls', { logger })
    harness.propose('a')
    await turns(3)
    harness.acknowledge(THIRD, 2)
    await tick()
    await tick()
    expect(transferee()).toBe(THIRD)
    const sent = harness.events.filter((event) => event.includes('MsgTimeoutNow'))
    expect(sent).toEqual([`sent MsgTimeoutNow to ${THIRD}`])
    expect(logger.messages).toEqual(['leadership transfer starting'])
  })

  test('skips a voter that has just stopped, and continues if the next one stops too', async () => {
    const { harness, transferee, tick, failTransfer } = await leading('its disk stalls')
    harness.node.reportUnreachable(SECOND)
    await tick()
    expect(transferee()).toBe(THIRD)
    failTransfer()
    expect(transferee()).toBe('')
    await tick()
    expect(transferee()).not.toBe('')
  })

  test('does not wait for voters to be active again after a quorum check', async () => {
    const { harness, transferee, tick } = await leading('its disk stalls')
    while (harness.raw.status().progress.get(SECOND)?.recentActive === true) harness.node.tick()
    await tick()
    expect(transferee()).toBe(SECOND)
  })

  test.for([
    ['its state is corrupt', 2000],
    ['its disk cannot keep up', 10_000],
  ] as const)('backs off after a failed transfer because %s', async ([reason, pauseMs]) => {
    const { transferee, tick, failTransfer } = await leading(reason)
    await tick()
    expect(transferee()).toBe(SECOND)
    failTransfer()
    await tick(pauseMs - 1)
    expect(transferee()).toBe('')
    await tick(1)
    expect(transferee()).not.toBe('')
  })

  test('acts on a new reason while it backs off from another', async () => {
    const { reasons, transferee, tick, failTransfer } = await leading('its disk cannot keep up')
    await tick()
    failTransfer()
    expect(transferee()).toBe('')
    reasons.add('its state is corrupt')
    await tick()
    expect(transferee()).not.toBe('')
  })

  test('does not back off if it found no successor for its corrupt state', () => {
    const office = new Office()
    const reasons = new Set<ReasonToLeave>(['its state is corrupt'])
    const leadership = new Leadership(portsOf(office as unknown as RaftNode, reasons))
    office.isOtherActive = false
    leadership.tick(100)
    office.isOtherActive = true
    leadership.tick(100)
    leadership.tick(100)
    expect(office.asked).toEqual([OTHER])
  })

  test('stays while no disk is better, and asks once in each election timeout', async () => {
    const asked: string[] = []
    const { transferee, tick } = await leading('its disk cannot keep up', {
      async intakeOf(id) {
        asked.push(id)
        return { isBelowLowWater: false, isBusy: true }
      },
    })
    for (let i = 0; i < 11; i++) await tick()
    expect([transferee(), asked]).toEqual(['', [...OTHERS, ...OTHERS]])
  })

  test('stays if its disk recovers while it asks the others', async () => {
    const { reasons, transferee, tick } = await leading('its disk cannot keep up')
    const ticked = tick()
    reasons.clear()
    await ticked
    expect(transferee()).toBe('')
  })

  test('resigns for lost entries only if the others can elect a leader', async () => {
    const connected = new Set<string>([SECOND])
    const isConnected = (id: string): boolean => connected.has(id)
    const { harness, tick } = await leading('its entries are lost', { isConnected })
    await tick()
    expect(harness.node.isLeader).toBe(true)
    connected.add(THIRD)
    await tick()
    expect(harness.node.isLeader).toBe(false)
  })
})
