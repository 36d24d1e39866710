/**
 * A folder of backups, which several clusters may share. A file gets its final name only when it is
 * complete and verified. Each cluster sees only its own backups, and other files are ignored.
 *
 * - `quorate-cdf818194e3a8c32-20261222T120000Z.db`: cluster id and start time (UTC)
 * - `quorate-cdf818194e3a8c32-20261222T130000Z.db.part`: being written, or interrupted
 * - `quorate-20261222T110000Z.db`: from an earlier version; its members identify the cluster
 */

import type { BackupStore, FileUser } from './backup-store.ts'
import { keptTimes, type Retention } from './retention.ts'
import { isSnapshotOf } from './snapshot-members.ts'

export interface SourceCluster {
  readonly id: string
  readonly memberIds: readonly string[]
}

export interface Backup {
  readonly name: string
  /** Milliseconds since 1970. */
  readonly timeMs: number
}

const NAME = /^quorate-(?:([0-9a-f]{16})-)?(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.db$/

export class BackupFolder {
  readonly #store: BackupStore

  constructor(store: BackupStore) {
    this.#store = store
  }

  /** Lists the backups of one cluster, or of all, newest first. */
  async list(cluster?: SourceCluster): Promise<readonly Backup[]> {
    const backups: Backup[] = []
    for (const { name } of await this.#store.list('quorate-')) {
      const parts = parsePlainName(name)
      if (parts === undefined) continue
      if (cluster === undefined || (await this.#belongsTo(cluster, name, parts))) {
        backups.push({ name, timeMs: parts.timeMs })
      }
    }
    return backups.toSorted((a, b) => b.timeMs - a.timeMs)
  }

  /** Adds the file that `save` writes and verifies, after removing the remains of interrupted ones. */
  async add<Saved>(
    { id }: SourceCluster,
    timeMs: number,
    save: FileUser<Saved>,
  ): Promise<Saved & { readonly path: string }> {
    const name = nameOf(id, timeMs)
    return this.#store.withScratch(name, async (scratchPath) => {
      await this.#store.removeAbandoned((other) => {
        const parts = parsePlainName(other)
        return parts !== undefined && (parts.clusterId ?? id) === id
      })
      const saved = await save(scratchPath)
      await this.#store.store(name, scratchPath)
      return { ...saved, path: this.#store.locationOf(name) }
    })
  }

  /**
   * Removes a cluster's expired backups up to `untilMs` and returns their paths. Later backups come
   * from a clock that ran ahead; counting them would displace the ones being made now.
   */
  async prune(
    cluster: SourceCluster,
    retention: Retention,
    untilMs: number,
  ): Promise<readonly string[]> {
    const backups = (await this.list(cluster)).filter(({ timeMs }) => timeMs <= untilMs)
    const kept = keptTimes(
      backups.map(({ timeMs }) => timeMs),
      retention,
    )
    const surplus = backups.filter(({ timeMs }) => !kept.has(timeMs)).map(({ name }) => name)
    for (const name of surplus) await this.#store.remove(name)
    return surplus.map((name) => this.#store.locationOf(name))
  }

  async #belongsTo(cluster: SourceCluster, name: string, parts: NameParts): Promise<boolean> {
    if (parts.clusterId !== undefined) return parts.clusterId === cluster.id
    return this.#store
      .withFile(name, async (path) => isSnapshotOf(path, cluster.memberIds))
      .catch(() => false)
  }
}

function nameOf(clusterId: string, timeMs: number): string {
  const digits = new Date(timeMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  return `quorate-${clusterId}-${digits}.db`
}

interface NameParts {
  /** Undefined in names from earlier versions. */
  readonly clusterId: string | undefined
  readonly timeMs: number
}

export function parsePlainName(name: string): NameParts | undefined {
  const match = NAME.exec(name)
  if (match === null) return undefined
  const [year = 0, month = 0, ...rest] = match.slice(2).map(Number)
  return { clusterId: match[1], timeMs: Date.UTC(year, month - 1, ...rest) }
}
