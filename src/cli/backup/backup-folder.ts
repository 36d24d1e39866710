/**
 * A folder of backups, which several clusters may share. A file gets its final name only when it is
 * complete and verified. Each cluster sees only its own backups, and other files are ignored.
 *
 * - `quorate-cdf818194e3a8c32-20261222T120000Z.db`: cluster id and start time (UTC)
 * - `quorate-cdf818194e3a8c32-20261222T130000Z.db.part`: being written, or interrupted
 * - `quorate-20261222T110000Z.db`: from an earlier version; its members identify the cluster
 */

import { readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { reasonOf } from '../../base/reason.ts'
import { syncPath } from '../../storage/fsync.ts'
import { makeFolder } from '../../storage/make-folder.ts'
import { keptTimes, type Retention } from './retention.ts'
import { isSnapshotOf, type SourceCluster } from './source-cluster.ts'

export interface Backup {
  readonly path: string
  /** Milliseconds since 1970. */
  readonly timeMs: number
}

const NAME = /^quorate-(?:([0-9a-f]{16})-)?(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.db$/
const PART = '.part'
/** A partial file untouched for this long is abandoned: servers drop a stalled reader sooner. */
const ABANDONED_MS = 600_000

export class BackupFolder {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  /** Lists the backups of one cluster, or of all, newest first. A missing folder has none. */
  async list(cluster?: SourceCluster): Promise<readonly Backup[]> {
    const names = await readdir(this.#path).catch(() => [])
    const backups = names.flatMap((name) => {
      const parts = partsOf(name)
      const path = join(this.#path, name)
      if (parts === undefined || !belongsTo(cluster, parts.clusterId, path)) return []
      return [{ path, timeMs: parts.timeMs }]
    })
    return backups.toSorted((a, b) => b.timeMs - a.timeMs)
  }

  /** Returns the path for a new backup, after removing the remains of interrupted ones. */
  async begin({ id }: SourceCluster, timeMs: number): Promise<string> {
    await makeFolder(this.#path).catch((error: unknown) => {
      throw new Error(`cannot create folder ${this.#path}: ${reasonOf(error)}`, { cause: error })
    })
    for (const name of await readdir(this.#path)) {
      const parts = name.endsWith(PART) ? partsOf(name.slice(0, -PART.length)) : undefined
      if (parts === undefined || (parts.clusterId ?? id) !== id) continue
      const path = join(this.#path, name)
      const { mtimeMs } = await stat(path)
      if (Date.now() - mtimeMs > ABANDONED_MS) await rm(path, { force: true })
    }
    return join(this.#path, nameOf(id, timeMs) + PART)
  }

  /** Gives a verified file its final name. */
  async finish(part: string): Promise<string> {
    const path = part.slice(0, -PART.length)
    await rename(part, path)
    await syncPath(this.#path)
    return path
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
    const surplus = backups.filter(({ timeMs }) => !kept.has(timeMs)).map(({ path }) => path)
    for (const path of surplus) await rm(path, { force: true })
    return surplus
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

function partsOf(name: string): NameParts | undefined {
  const match = NAME.exec(name)
  if (match === null) return undefined
  const [year = 0, month = 0, ...rest] = match.slice(2).map(Number)
  return { clusterId: match[1], timeMs: Date.UTC(year, month - 1, ...rest) }
}

function belongsTo(
  cluster: SourceCluster | undefined,
  id: string | undefined,
  path: string,
): boolean {
  if (cluster === undefined) return true
  return id === undefined ? isSnapshotOf(path, cluster) : id === cluster.id
}
