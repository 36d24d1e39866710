/** Applies the laws at each stage of a run, and collects their breaches. */

import { PATIENCE_MS } from '../../support/patience.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import type { Disturbance, Duty, Fault, Site } from '../ports.ts'
import type { WatchRecorder } from '../watch-recorder.ts'
import { failedEnds, unaskedEnds, type ObservedProcess } from './lifetime.ts'
import { MemberProbe } from './member-probe.ts'
import { membersToServe, unmetDuties } from './service.ts'

export interface AppliedFault extends Disturbance {
  readonly fault: Fault
}

export interface RefereeOptions {
  readonly seed: number
  readonly boundMs: number
}

/** The chance that a subject is told to end during the faults, and not after the repair. */
const ENDS_EARLY = 0.25
/**
 * More writes than can be in flight, so that a subject has to get one that began after the demand.
 */
const NEW_REVISIONS = 100

export class Referee {
  readonly breaches = new Set<string>()
  readonly #site: Site
  readonly #probe: MemberProbe
  readonly #founders: readonly ClusterMember[]
  readonly #draws: SeededRandom
  readonly #boundMs: number

  constructor(site: Site, watches: WatchRecorder, { seed, boundMs }: RefereeOptions) {
    this.#site = site
    this.#probe = new MemberProbe(site.recorder, watches)
    this.#founders = [...site.cluster.members]
    this.#draws = new SeededRandom(seed, 'early ends')
    this.#boundMs = boundMs
  }

  /** Waits until all subjects are at work. */
  async beforeFaults(): Promise<void> {
    await this.#demand('before the fault', this.#dutiesToSubjects(0), PATIENCE_MS)
  }

  /**
   * Starts one more program, demands service once the faults have `lasted`, and ends some subjects.
   */
  async duringFaults(applied: readonly AppliedFault[], lasted: Promise<void>): Promise<void> {
    const { subjects } = this.#site
    const leavers = subjects.active.filter(() => this.#draws.chance(ENDS_EARLY))
    if (subjects.all.length > 0) leavers.push(await subjects.startProgram('the late program'))
    await lasted
    await this.#demand('during the fault', this.#dutiesDuring(applied))
    await this.#end(leavers)
  }

  async afterRepair(): Promise<void> {
    const members = this.#site.cluster.members.map((member) => this.#probe.dutyTo(member))
    await this.#demand('after the repair', [...members, ...this.#dutiesToSubjects()])
  }

  checkExits(applied: readonly AppliedFault[]): void {
    const { cluster, subjects } = this.#site
    const damaging = applied.filter(({ fault }) => fault.endsProcesses === true)
    const damaged = damaging.flatMap(({ touches }) => touches.members ?? [])
    const sound = cluster.members.filter((member) => !damaged.includes(member))
    this.#record(unaskedEnds([...sound, ...subjects.all]))
  }

  async endSubjects(): Promise<void> {
    this.#record(unaskedEnds(this.#site.subjects.all))
    await this.#end(this.#site.subjects.active)
  }

  async endMembers(): Promise<void> {
    await this.#end(this.#site.cluster.members)
  }

  #dutiesDuring(applied: readonly AppliedFault[]): Duty[] {
    const members = this.#membersToServe(applied)
    const duties = members.map((member) => this.#probe.dutyTo(member))
    if (members.length > 0 && !applied.some(({ touches }) => touches.subjects === true)) {
      duties.push(...this.#dutiesToSubjects())
    }
    for (const one of applied) {
      const others = applied.filter((other) => other !== one)
      if (one.duty && this.#membersToServe(others).includes(one.duty.member)) duties.push(one.duty)
    }
    return duties
  }

  #membersToServe(applied: readonly AppliedFault[]): ClusterMember[] {
    const touches = applied.map((one) => one.touches)
    return membersToServe(this.#founders, this.#site.cluster.everyone, touches)
  }

  #dutiesToSubjects(ahead = NEW_REVISIONS): Duty[] {
    const { subjects, recorder } = this.#site
    return subjects.active.map((subject) => subject.dutyAfter(recorder.highestRevision + ahead))
  }

  async #demand(stage: string, duties: readonly Duty[], boundMs = this.#boundMs): Promise<void> {
    this.#site.note(`demand service for ${duties.map(({ party }) => party).join(', ') || 'nobody'}`)
    const unmet = await unmetDuties(duties, boundMs)
    this.#site.note(`${duties.length - unmet.length} of ${duties.length} were served`)
    this.#record(unmet.map((sentence) => `${stage}, ${sentence}`))
  }

  async #end(processes: readonly ObservedProcess[]): Promise<void> {
    for (const { name } of processes) this.#site.note(`SIGTERM ${name}`)
    this.#record(await failedEnds(processes, this.#boundMs))
  }

  #record(sentences: readonly string[]): void {
    for (const sentence of sentences) this.breaches.add(sentence)
  }
}
