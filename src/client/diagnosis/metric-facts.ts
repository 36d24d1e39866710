/** Picks the doctor's facts from a page of Prometheus metrics. */

import { SLOW_SYNC_MS, type MetricFacts } from './facts.ts'
import { followerFacts, memberIdIn, peerFacts } from './peer-metrics.ts'

const SYNCS = 'etcd_disk_wal_fsync_duration_seconds'
const PEER_URLS = /^quorate_peer_url_info\{url="([^"]+)"\}/gm
const JOBS = /^quorate_job_failing_seconds\{name="([\w-]+)"\} (\S+)/gm
const MISSING_KEYS = /^quorate_backup_missing_key_timestamp_seconds\{key="(\w+)"\} (\d{1,12})/gm
const STALE_TLS = /^quorate_tls_reload_failed\{port="(\w+)"\} 1$/gm

type ValueOf = (series: string) => number | undefined

export function metricFacts(page: string): MetricFacts & { readonly memberId: string | undefined } {
  const lines = page.split('\n')
  const valueOf: ValueOf = (series) => {
    const line = lines.find((one) => one.startsWith(`${series} `))
    const value = Number(line?.slice(series.length).trim().split(' ')[0])
    return Number.isNaN(value) ? undefined : value
  }
  const peers = peerFacts(page)
  if (peers === undefined) throw new Error('the page is not that of a member')
  const autoCompaction = valueOf('quorate_auto_compaction_enabled')
  const lagSeconds = valueOf('quorate_backup_lag_seconds')
  const restorable = valueOf('quorate_backup_restorable')
  const isRestorable = restorable === undefined ? undefined : restorable === 1
  const isEncrypted = valueOf('quorate_backup_encrypted') === 1
  return {
    memberId: memberIdIn(page),
    isQuorate: /^quorate_/m.test(page),
    release: /^quorate_build_info\{version="([^"]+)"/m.exec(page)?.[1],
    ...peers,
    followers: followerFacts(page),
    peerUrls: [...page.matchAll(PEER_URLS)].map(([, url = '']) => url),
    refusedConnections: valueOf('quorate_connections_closed_total{limit="max-connections"}'),
    quotaBytes: valueOf('etcd_server_quota_backend_bytes'),
    freeClientBytes: valueOf('quorate_client_memory_free_bytes'),
    hasFolderQuotas: /^quorate_folder_quota_used_ratio/m.test(page),
    keyMemoryBytes: valueOf('quorate_key_memory_bytes'),
    keyMemoryLimitBytes: valueOf('quorate_key_memory_limit_bytes'),
    compactedRevision: valueOf('etcd_debugging_mvcc_compact_revision'),
    hasAutoCompaction: autoCompaction === undefined ? undefined : autoCompaction === 1,
    sharedCaNameCount: valueOf('quorate_tls_shared_ca_names'),
    standbyLagSeconds: valueOf('quorate_standby_lag_seconds'),
    syncs: syncsIn(valueOf),
    host: hostIn(page, valueOf),
    backup: lagSeconds === undefined ? undefined : { lagSeconds, isRestorable, isEncrypted },
    hasBackupKey: valueOf('quorate_backup_has_key') === 1,
    backupKey: /^quorate_backup_key_info\{key="(\w+)"/m.exec(page)?.[1],
    missingKeys: [...page.matchAll(MISSING_KEYS)].map(([, key = '', seconds]) => {
      return { key, untilMs: 1000 * Number(seconds) }
    }),
    hasOwnRepository: valueOf('quorate_backup_own_place') === 1,
    isContested: valueOf('quorate_backup_contested') === 1,
    needsSameUrls: valueOf('quorate_backup_needs_same_urls') === 1,
    jobs: [...page.matchAll(JOBS)].map(([, name = '', seconds]) => {
      return { name, failingMs: 1000 * Number(seconds) }
    }),
  }
}

/** etcd's histogram also has the syncs that a CPU limit has delayed, so it is the second choice. */
function syncsIn(valueOf: ValueOf): MetricFacts['syncs'] {
  const own = valueOf('quorate_disk_syncs_total')
  if (own !== undefined) return { count: own, slow: valueOf('quorate_disk_slow_syncs_total') ?? 0 }
  const count = valueOf(`${SYNCS}_count`)
  const fast = valueOf(`${SYNCS}_bucket{le="${SLOW_SYNC_MS / 1000}"}`)
  return count === undefined || fast === undefined ? undefined : { count, slow: count - fast }
}

function hostIn(page: string, valueOf: ValueOf): MetricFacts['host'] {
  const throttledShare = valueOf('quorate_cpu_throttled_ratio')
  if (throttledShare === undefined) return undefined
  return {
    throttledPercent: Math.floor(100 * throttledShare),
    diskFreeBytes: valueOf('quorate_disk_free_bytes') ?? 0,
    diskReserveBytes: valueOf('quorate_disk_reserve_bytes') ?? 0,
    lostFiles: valueOf('quorate_lost_files') ?? 0,
    staleTlsPorts: [...page.matchAll(STALE_TLS)].map(([, port = '']) => port),
  }
}
