/** An operator who reads the members' messages, and follows their advice. */

import { readCatalog } from '../../../../src/backup/chain/catalog.ts'
import { restoreFolder } from '../../../../src/backup/folder-restore.ts'
import { dropHistories, planDrop } from '../../../../src/backup/history-drop.ts'
import { claimPlace } from '../../../../src/backup/place-record.ts'
import { founding } from '../../../../src/server/bootstrap/origin.ts'
import type { Machine } from './machine.ts'
import type { Place } from './place.ts'
import { lacksPartOf, type RecoveryLaws } from './recovery-laws.ts'
import { problemsOf, type Site } from './site.ts'
import type { Stage } from './stage.ts'
import { buildInMemory, Volume, type RestoredData } from './volume.ts'

export class Operator {
  readonly #stage: Stage
  readonly #laws: RecoveryLaws
  readonly #site: Site

  constructor(stage: Stage, laws: RecoveryLaws, site: Site) {
    this.#stage = stage
    this.#laws = laws
    this.#site = site
  }

  /** Follows the first advice that any member gives. */
  async attend(): Promise<void> {
    const { machines, generation } = this.#site
    for (const machine of machines) {
      const { place } = machine.mount
      const problems = problemsOf(machine).join()
      const offered = numbersAfter('--history', machine.refusal ?? '')
      const [unwanted] = numbersAfter('--drop-history', problems)
      if (generation === undefined && offered.length > 0) return this.#restoreByHand(place, offered)
      if (problems.includes('--claim')) return this.#claim(machine)
      if (unwanted !== undefined) return this.#drop(place, unwanted)
      if (problems.includes('move the leadership')) return this.moveLeadership()
    }
    return undefined
  }

  /** Moves the leadership to the next member. */
  async moveLeadership(): Promise<void> {
    const { machines, leader } = this.#site
    const next = leader && machines[(machines.indexOf(leader) + 1) % machines.length]
    const targetId = next?.serving?.server.identity.memberId
    if (targetId === undefined || next === leader) return
    this.#stage.log(`the operator moves the leadership to ${next?.name}`)
    await leader?.serving?.client.maintenance.moveLeader({ targetId }).catch(() => undefined)
  }

  async #claim({ name, mount, volume }: Machine): Promise<void> {
    this.#note('claims', `claims the place of ${name}`)
    await claimPlace(mount.place, volume.generation?.clusterId ?? '', this.#stage.hex(16))
  }

  async #drop(place: Place, history: number): Promise<void> {
    this.#note('dropped histories', `drops history ${history}`)
    const catalog = await readCatalog(place)
    await dropHistories(place, catalog, planDrop(catalog, history), () => undefined)
  }

  async #restoreByHand(place: Place, offered: readonly number[]): Promise<void> {
    const stage = this.#stage
    const site = this.#site
    site.kill()
    const history = await this.#newestOf(place, offered)
    if (history === undefined)
      return stage.breach(6, `the advice offers no history with the newest state of ${site.name}`)
    this.#note('restores by hand', `restores history ${history}`)
    let generation
    for (const machine of site.machines) {
      const data = await this.#restore(place, history, machine.name, false)
      machine.volume = new Volume()
      await machine.volume.fill(data, stage.outside, stage.logger(machine.label))
      machine.volume.generation = generation ??= this.#laws.onChosen(site, data)
    }
    return site.start()
  }

  /** With a folder on each disk, no single place needs to have both the newest keys and users. */
  async #newestOf(place: Place, offered: readonly number[]): Promise<number | undefined> {
    const site = this.#site
    const { saved } = this.#laws.lineOf(site)
    const isShared = site.places.every((one) => one === place)
    for (const history of offered) {
      const point = this.#laws.pointOf(site, await this.#restore(place, history, 'n1', true))
      if (point === undefined) continue
      if (!isShared || saved === undefined || !lacksPartOf(point, saved)) return history
    }
    return undefined
  }

  /** Does the work of `quorate restore`. */
  async #restore(
    place: Place,
    history: number,
    name: string,
    isDryRun: boolean,
  ): Promise<RestoredData> {
    const { initialCluster, initialClusterToken } = this.#site.configOf(name)
    const members = initialCluster.ok ? initialCluster.members : []
    const identityOf = (suffix: string) => founding(name, members, initialClusterToken + suffix)
    const options = { dataDirectory: '', history, bumpRevision: undefined, isDryRun, identityOf }
    let data: RestoredData | undefined
    const build = buildInMemory(async (built) => void (data = built))
    const restored = await restoreFolder(place, options, this.#stage.logger('restore'), build)
    if (data === undefined)
      throw new Error(`the advised restore fails: ${JSON.stringify(restored)}`)
    return data
  }

  #note(counted: string, text: string): void {
    this.#stage.count(counted)
    this.#stage.log(`the operator ${text}`)
  }
}

function numbersAfter(flag: string, text: string): number[] {
  return Array.from(text.matchAll(new RegExp(`${flag} (\\d+)`, 'g')), ([, number]) =>
    Number(number),
  )
}
