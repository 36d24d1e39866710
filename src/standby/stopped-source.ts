/** The steps that are safe only once every member of the source has stopped. */

import { counted, roughDurationText } from '../base/amounts.ts'
import type { StandbyStatus } from '../codec/standbypb.ts'
import { statusIfStandby, type StandbyPorts } from './ports.ts'

const CHECK_MS = 1000

export interface ForceOptions {
  readonly bump: number
  readonly lockTtlMs: number
  /** Addresses at which an open port does not mean a running member. */
  readonly ignoredPorts: readonly string[]
}

/**
 * Promotes a standby whose source is lost. The standby may lack the newest locks, so it first waits
 * until their holders have given up: it confirms no keep-alive in that time. Returns the new
 * revision, or undefined if the standby had been promoted.
 */
export async function forcePromotion(
  ports: StandbyPorts,
  { bump, lockTtlMs, ignoredPorts }: ForceOptions,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { standby, sleep, nowMs, report, warn } = ports
  const status = await standby.status()
  if (status.isPromoted) return undefined
  const advice = 'stop all its members first, or promote without --force'
  await checkStopped(ports, status, ignoredPorts, advice)
  for (const doubt of doubtsAbout(status)) warn(doubt)
  if (lockTtlMs > 0) {
    report(`waiting ${lockTtlMs / 1000} s, until the source's clients have given up their locks`)
  }
  // A member that runs for a moment in between could grant a lock.
  for (const endMs = nowMs() + lockTtlMs; nowMs() < endMs && !signal.aborted;) {
    await sleep(Math.min(CHECK_MS, endMs - nowMs()), signal)
    await checkStopped(ports, status, ignoredPorts, advice)
  }
  signal.throwIfAborted()
  const { attempt } = await standby.prepare()
  return (await standby.promote({ attempt, proof: { case: 'bump', value: bump } })).revision
}

function doubtsAbout({ record, nowMs }: StandbyStatus): string[] {
  if (!record?.isFollowed || record.inStepAtMs === 0) {
    return ["the age of the standby's state is unknown", ...breakIn(record)]
  }
  const age = roughDurationText(Math.abs(nowMs - record.inStepAtMs))
  const missing = counted(record.lagRevisions, 'revision')
  return [
    `the standby last had all of the source's revisions at ${new Date(record.inStepAtMs).toISOString()}, ` +
      `${age} ago${record.lagRevisions > 0 ? `, and lacks at least ${missing}` : ''}`,
    ...breakIn(record),
  ]
}

function breakIn(record: StandbyStatus['record']): string[] {
  return record?.broken ? [`the standby is broken: ${record.broken}`] : []
}

/** Lets the source's leases expire. Returns false if none were held. */
export async function releaseLeases(
  ports: StandbyPorts,
  ignoredPorts: readonly string[],
): Promise<boolean> {
  const status = await statusIfStandby(ports.standby)
  if (status === undefined) return false
  if (!status.isPromoted) {
    throw new Error('this cluster is still a standby: run "quorate promote" first')
  }
  const advice = 'it confirms keep-alives, so stop all its members first'
  await checkStopped(ports, status, ignoredPorts, advice)
  await ports.standby.releaseLeases()
  return true
}

async function checkStopped(
  ports: StandbyPorts,
  status: StandbyStatus,
  ignoredPorts: readonly string[],
  advice: string,
): Promise<void> {
  const running = await runningMembers(ports, status, ignoredPorts)
  if (running.length === 0) return
  const places = running.map(({ url, doubt }) => (doubt === undefined ? url : `${url} (${doubt})`))
  const doubtful = running.flatMap(({ url, doubt }) => (doubt === undefined ? [] : [url])).join()
  const override = doubtful && `; if no member is behind it, add --ignore-open-ports ${doubtful}`
  throw new Error(`the source is still running at ${places.join(', ')}: ${advice}${override}`)
}

/**
 * Probes the given and the recorded addresses. A member that is starting or frozen only has an open
 * port, so every open port counts, unless it is ignored or the standby has taken over the address.
 */
export async function runningMembers(
  { source }: StandbyPorts,
  status: StandbyStatus,
  ignoredPorts: readonly string[],
): Promise<{ readonly url: string; readonly doubt?: string }[]> {
  const urls = [...(status.record?.urls ?? []), ...source.endpoints]
  const found = Array.from(
    new Map(urls.map((url) => [addressOf(url), url])),
    async ([address, url]) => {
      const probe = await source.probe(url)
      const clusterId = probe.port === 'serving' ? probe.clusterId : undefined
      if (clusterId === status.source) return [{ url }]
      if (probe.port === 'closed' || clusterId === status.clusterId) return []
      if (ignoredPorts.map(addressOf).includes(address)) return []
      return [{ url, doubt: probe.port === 'open' ? probe.reason : `as cluster ${clusterId}` }]
    },
  )
  return (await Promise.all(found)).flat()
}

function addressOf(url: string): string {
  return url.replace(/^\w+:\/\/|\/$/g, '')
}
