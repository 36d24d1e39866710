/** Runs the checks of `quorate doctor` on the members' reports. */

import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { DiagnosisResponse } from '../api-types.ts'
import { sizeText } from '../../base/amounts.ts'
import { diagnose } from '../../client/diagnosis/diagnose.ts'
import {
  TIMED_OUT,
  type BackupFacts,
  type CertificateFacts,
  type PortCertificates,
  type Seen,
  type ServerFacts,
} from '../../client/diagnosis/facts.ts'
import { AlarmType } from '../../codec/generated/etcdserverpb.ts'
import {
  BackupReport_Restorability as Restorability,
  type MemberReport,
} from '../../codec/generated/quoratepb.ts'
import type { QuotaUse } from '../../codec/generated/usagepb.ts'
import type { Config } from '../../config/config.ts'
import { exposedUrls } from '../../config/exposure.ts'
import { isSecure, type ServerUrl } from '../../config/server-url.ts'
import { ETCD_VERSION } from '../../config/version.ts'
import type { ClusterMember } from '../../server/apply/membership.ts'
import { problemWithAdministrator } from '../../server/apply/permission-check.ts'
import type { Caller } from '../../server/caller.ts'
import type { MemberView } from '../../server/member-view.ts'
import { pemBlocks } from '../../tls/pem.ts'
import type { TlsSettings } from '../../tls/tls-settings.ts'

export type Listening = Pick<
  Config,
  'listenClientUrls' | 'clientTls' | 'listenPeerUrls' | 'peerTls'
>

const OWN_ONLY = 'only its own console and "quorate doctor" can check this'
const OLDER = 'its version does not report to other members'

export async function viewDiagnosis(
  view: MemberView,
  listening: Listening,
  caller: Caller,
): Promise<DiagnosisResponse> {
  const { applier, raftNode, reports, wallMs } = view
  const members = applier.membership.members.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const { leader, commit, id: ownId } = raftNode.status()
  const committedIndex = (await reports.of(leader))?.commitIndex ?? commit
  const started = members.filter(({ clientUrls }) => clientUrls.length > 0)
  const othersWithTls = started
    .filter(({ id }) => id !== ownId)
    .flatMap(({ clientUrls, peerUrls }) => [...clientUrls, ...peerUrls])
    .filter((url) => url.startsWith('https:'))
  const { findings, unchecked, backup } = diagnose({
    nowMs: wallMs(),
    members: seen(members),
    alarms: seen(
      Object.entries(AlarmType).flatMap(([name, type]) =>
        type === AlarmType.NONE
          ? []
          : applier.alarms.list(type).map(({ memberId }) => ({ memberId, name })),
      ),
    ),
    servers: await Promise.all(started.map((member) => serverFacts(view, member, listening))),
    committedIndex,
    limitText: sizeText,
    folderQuotas: folderQuotas(view, caller),
    certificates: [
      ...(await ownCertificates(listening.listenClientUrls, listening.clientTls)),
      ...(await ownCertificates(listening.listenPeerUrls, listening.peerTls)),
      ...othersWithTls.map((url) => ({ url, certificates: unseen(OWN_ONLY) })),
    ],
  })
  return { findings, unchecked, backup }
}

/** Quotas reveal the names of folders. */
function folderQuotas({ applier, quotas }: MemberView, { identity }: Caller): Seen<QuotaUse[]> {
  const uses = quotas.uses()
  const isHidden = uses.length > 0 && problemWithAdministrator(applier.auth, identity) !== undefined
  return isHidden ? unseen('only root may see the quotas of folders') : seen(uses)
}

async function serverFacts(
  view: MemberView,
  { id, clientUrls }: ClusterMember,
  listening: Listening,
): Promise<ServerFacts> {
  const { applier, raftNode, reports, peers } = view
  const { enabled } = applier.auth
  const isOwn = id === raftNode.status().id
  const [exposed] = isOwn ? exposedUrls({ ...listening, listenPeerUrls: [] }, enabled) : []
  const common = {
    endpoint: exposed ?? clientUrls[0] ?? id,
    memberId: id,
    admitsAnyone: isOwn || enabled ? seen(exposed !== undefined) : unseen(OWN_ONLY),
  }
  const report = await reports.of(id)
  if (report !== undefined) return { ...common, responds: true, ...reportedFacts(report, view) }
  if (await reports.isOlder(id)) {
    const unknown = { hasLeader: undefined, quotaBytes: undefined, compactedRevision: undefined }
    const metrics = seen({ ...unknown, isQuorate: true, syncs: undefined })
    return { ...common, responds: true, status: unseen(OLDER), metrics }
  }
  const silence = unseen(peers.activeSinceMs(id) === undefined ? 'no connection' : TIMED_OUT)
  return { ...common, responds: false, status: silence, metrics: silence }
}

function reportedFacts(
  report: MemberReport,
  { applier, standbyHealth: { figures } }: MemberView,
): Pick<ServerFacts, 'status' | 'metrics'> {
  const { state, isFollowing } = applier.standby
  const syncs = { count: report.syncs, slow: report.slowSyncs }
  // Members talk only to their own cluster, and Quorate's quota counts only the bytes in use.
  const given = { clusterId: '', version: ETCD_VERSION, fileBytes: report.usedBytes }
  return {
    status: seen({
      ...report,
      ...given,
      standby: state && (isFollowing ? 'following' : 'holding-leases'),
      standbyProblem: figures?.problem,
    }),
    metrics: seen({
      ...report,
      isQuorate: true,
      followers: report.progress,
      syncs,
      standbyLagSeconds: figures && figures.lagMs / 1000,
      backup: backupFacts(report),
      isContested: report.backup?.isContested ?? false,
    }),
  }
}

function backupFacts({ backup, jobs }: MemberReport): BackupFacts | undefined {
  const isWriter = jobs.some(({ name, isDue }) => name === 'backup' && isDue)
  if (backup === undefined || !isWriter) return undefined
  const { lagMs, restorability } = backup
  const isKnown = restorability !== Restorability.UNKNOWN
  const isRestorable = isKnown ? restorability === Restorability.RESTORABLE : undefined
  return { lagSeconds: lagMs / 1000, isRestorable }
}

async function ownCertificates(
  urls: readonly ServerUrl[],
  tls: TlsSettings | undefined,
): Promise<PortCertificates[]> {
  const url = urls.find(isSecure)?.href
  if (url === undefined || tls === undefined) return []
  try {
    const chain = await certificatesIn(tls.certFile)
    return [{ url, certificates: seen(chain) }]
  } catch {
    return [{ url, certificates: unseen('the certificate file cannot be read') }]
  }
}

async function certificatesIn(path: string): Promise<CertificateFacts[]> {
  const blocks = pemBlocks(await readFile(path)).filter(({ label }) => label === 'CERTIFICATE')
  return blocks.map(({ der }, at) => {
    const { subject, fingerprint256, validFrom, validTo } = new X509Certificate(der)
    return {
      role: at === 0 ? 'server' : 'CA',
      name: /^CN=(.*)$/m.exec(subject)?.[1] ?? '',
      fingerprint: fingerprint256,
      validFromMs: Date.parse(validFrom),
      validToMs: Date.parse(validTo),
    }
  })
}

function seen<Value>(value: Value): Seen<Value> {
  return { ok: true, value }
}

function unseen(reason: string): Seen<never> {
  return { ok: false, reason }
}
