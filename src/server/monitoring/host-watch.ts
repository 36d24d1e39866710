/**
 * Watches what only a member can see of its machine: a CPU limit, the disk's free space, its own
 * files, and its certificates. The metrics and the member's report show the same figures, so that
 * doctor, the console and the alerts judge the same facts.
 */

import type { Registry } from 'prom-client'
import type { Clock, Logger } from '../../base/ports.ts'
import { SHORT_OF_CPU_SHARE } from '../../client/diagnosis/facts.ts'
import type { HostReport } from '../../codec/generated/quoratepb.ts'
import type { DiskSpace } from '../../storage/free-space.ts'
import type { TlsStatus } from '../../tls/renewed-files.ts'
import type { CpuThrottling } from './cpu-throttling.ts'
import { registerCounter, registerGauge, registerSamples } from './plain-metric.ts'
import { registerTlsMetrics } from './tls-metrics.ts'

const CPU_INTERVAL_MS = 1000
const DISK_INTERVAL_MS = 5000
const LOST_FILE =
  'a file of the data directory was deleted, and this member will not start again: save a ' +
  'snapshot now, stop whatever deletes files there, and replace this member'

export interface SyncCounts {
  readonly count: number
  readonly slow: number
}

export interface HostPorts {
  /** Undefined in an embedded server, whose process is not its own. */
  readonly cpu: Pick<CpuThrottling, 'sample' | 'share'> | undefined
  /** The log's syncs since the start. */
  readonly syncs: () => SyncCounts
  readonly diskSpace: () => Promise<DiskSpace | undefined>
  readonly lostFiles: () => Promise<readonly string[]>
  /** Has an entry for each kind of port that uses TLS. */
  readonly tls: () => ReadonlyMap<string, TlsStatus>
  readonly clock: Clock
  readonly logger: Logger
}

export class HostWatch {
  readonly #ports: HostPorts
  readonly #dueMs = { cpu: -Infinity, disk: -Infinity }
  /** All syncs at the last sample, and those among them that say something about the disk. */
  #syncs = { seen: { count: 0, slow: 0 }, judged: { count: 0, slow: 0 } }
  #space: DiskSpace | undefined
  #lostFiles: readonly string[] = []

  constructor(ports: HostPorts) {
    this.#ports = ports
  }

  get isShortOfCpu(): boolean {
    return this.#throttledShare >= SHORT_OF_CPU_SHARE
  }

  /** A sync also takes long if its thread may not run, so this leaves out the throttled seconds. */
  get syncs(): SyncCounts {
    this.#sampleCpu()
    return this.#syncs.judged
  }

  get report(): HostReport {
    const tls = [...this.#ports.tls()]
    return {
      throttledPercent: Math.floor(100 * this.#throttledShare),
      diskFreeBytes: this.#space?.freeBytes ?? 0,
      diskReserveBytes: Math.floor(this.#space?.keptBytes ?? 0),
      lostFiles: this.#lostFiles.length,
      staleTlsPorts: tls.filter(([, { hasFailed }]) => hasFailed).map(([port]) => port),
    }
  }

  tick(): void {
    const nowMs = this.#ports.clock.nowMs()
    if (nowMs >= this.#dueMs.cpu) this.#sampleCpu()
    if (nowMs >= this.#dueMs.disk) void this.#checkDisk()
  }

  register(registry: Registry): void {
    const gauge = (name: string, help: string, value: () => number): void =>
      registerGauge(registry, name, help, value)
    const ofSpace = (name: string, help: string, field: keyof DiskSpace): void =>
      registerSamples(registry, 'gauge', name, help, () =>
        this.#space === undefined ? [] : [{ labels: {}, value: Math.floor(this.#space[field]) }],
      )
    const syncs = 'Syncs of the log, without the seconds in which a CPU limit throttled the member.'
    gauge(
      'quorate_cpu_throttled_ratio',
      'The share of the periods of the last 30 seconds in which a CPU limit throttled the member.',
      () => this.#throttledShare,
    )
    registerCounter(registry, 'quorate_disk_syncs_total', syncs, () => this.syncs.count)
    registerCounter(
      registry,
      'quorate_disk_slow_syncs_total',
      'Those of quorate_disk_syncs_total that took over 128 ms.',
      () => this.#syncs.judged.slow,
    )
    ofSpace('quorate_disk_free_bytes', "The free space on the log's disk.", 'freeBytes')
    ofSpace('quorate_disk_reserve_bytes', 'The least space that should stay free.', 'keptBytes')
    gauge(
      'quorate_lost_files',
      'Files that the next start needs, and that were deleted from the data directory.',
      () => this.#lostFiles.length,
    )
    registerTlsMetrics(registry, this.#ports.tls)
  }

  get #throttledShare(): number {
    return this.#ports.cpu?.share ?? 0
  }

  #sampleCpu(): void {
    const nowMs = this.#ports.clock.nowMs()
    const wasThrottled = this.#ports.cpu?.sample(nowMs) === true
    const { seen, judged } = this.#syncs
    const now = this.#ports.syncs()
    const added = {
      count: judged.count + now.count - seen.count,
      slow: judged.slow + now.slow - seen.slow,
    }
    this.#syncs = { seen: now, judged: wasThrottled ? judged : added }
    this.#dueMs.cpu = nowMs + CPU_INTERVAL_MS
  }

  /** Runs one check at a time, so a disk that hangs takes only one thread of the pool. */
  async #checkDisk(): Promise<void> {
    const { diskSpace, lostFiles, clock, logger } = this.#ports
    this.#dueMs.disk = Infinity
    const space = await diskSpace()
    this.#space = Number.isFinite(space?.freeBytes) ? space : undefined
    // A search that fails, as for lack of file descriptors, proves nothing.
    const lost = await lostFiles().catch(() => this.#lostFiles)
    const [file] = lost.filter((path) => !this.#lostFiles.includes(path))
    if (file !== undefined) logger.error(LOST_FILE, { file, count: lost.length })
    this.#lostFiles = lost
    this.#dueMs.disk = clock.nowMs() + DISK_INTERVAL_MS
  }
}
