/**
 * The folder of the backups, of one cluster or of several. A file that has its name is whole and was
 * checked; one that is being written has another. Files with other names are nobody's business here,
 * and each cluster sees its own alone.
 *
 *   quorate-cdf818194e3a8c32-20261222T120000Z.db         a snapshot: its cluster, and the time at which
 *                                                        it was begun (UTC)
 *   quorate-cdf818194e3a8c32-20261222T130000Z.db.part    one that is being written, or was interrupted
 *   quorate-20261222T110000Z.db                          as earlier versions named it: its members tell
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
/** What is being written changes all the time: a server gives up on a reader sooner than this. */
const ABANDONED_MS = 600_000

export class BackupFolder {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  /** Those of one cluster, or all. Newest first; none when there is no such folder yet. */
  async list(cluster?: SourceCluster): Promise<readonly Backup[]> {
    const names = await readdir(this.#path).catch(() => [])
    const backups = names.flatMap((name) => {
      const parts = partsOf(name)
      const path = join(this.#path, name)
      if (parts === undefined || !isOf(cluster, parts.clusterId, path)) return []
      return [{ path, timeMs: parts.timeMs }]
    })
    return backups.toSorted((a, b) => b.timeMs - a.timeMs)
  }

  /** Where to write a new one. Removes what earlier ones have left that were interrupted. */
  async begin({ id }: SourceCluster, timeMs: number): Promise<string> {
    await makeFolder(this.#path).catch((error: unknown) => {
      throw new Error(`there can be no folder ${this.#path}: ${reasonOf(error)}`, { cause: error })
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

  /** Gives the file its name, once it is known to be good. */
  async finish(part: string): Promise<string> {
    const path = part.slice(0, -PART.length)
    await rename(part, path)
    await syncPath(this.#path)
    return path
  }

  /**
   * Removes what is not to be kept of a cluster's, up to `untilMs`; the paths. Later ones are from a clock
   * that was ahead, and would take the places of those that are made now.
   */
  async thinOut(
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
  /** Undefined in a name of earlier versions. */
  readonly clusterId: string | undefined
  readonly timeMs: number
}

function partsOf(name: string): NameParts | undefined {
  const match = NAME.exec(name)
  if (match === null) return undefined
  const [year = 0, month = 0, ...rest] = match.slice(2).map(Number)
  return { clusterId: match[1], timeMs: Date.UTC(year, month - 1, ...rest) }
}

function isOf(cluster: SourceCluster | undefined, id: string | undefined, path: string): boolean {
  if (cluster === undefined) return true
  return id === undefined ? isSnapshotOf(path, cluster) : id === cluster.id
}
