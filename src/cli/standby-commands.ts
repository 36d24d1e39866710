/** `quorate standby` and `quorate promote`. */

import { setTimeout as elapse } from 'node:timers/promises'
import { Option, type Command } from 'commander'
import { withClient } from '../client/endpoints.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { parseDurationMs } from '../config/durations.ts'
import { withInterruption } from './actions/interruption.ts'
import { clientCommand, exitOnSignal, runClientCommand, UsageError } from './client-command.ts'
import { Cluster } from '../mirror/cluster.ts'
import { print } from './output.ts'
import { blameSource, sourceOptions, withSourceFlags, type SourceFlags } from './source-flags.ts'
import { sourceOver, standbyOver } from '../standby/clients.ts'
import { Follower } from '../standby/follower.ts'
import { isRefusal, type StandbyPorts } from '../standby/ports.ts'
import { forcePromotion, promote, releaseLeases } from '../standby/promotion.ts'
import { parseNonEmpty, parseTimeout, parseWholeNumber } from './value-parsers.ts'

interface StandbyFlags extends SourceFlags {
  readonly create?: string
  readonly name?: string
  readonly initialCluster?: string
  readonly walDir?: string
  readonly compareEvery: number
  readonly listenMetricsUrl?: string
}

interface PromoteFlags extends SourceFlags {
  readonly fenceTimeout: number
  readonly releaseLeases?: boolean
  readonly force?: boolean
  readonly lockTtl?: number
  readonly bumpRevision?: number
}

const DEFAULT_BUMP = 1_000_000_000

export function standbyCommand(): Command {
  const description =
    'Keeps a read-only standby cluster at the revisions of its source, which may be Quorate or ' +
    'etcd, with its leases, users and compactions. Run it once with --create, start the ' +
    'servers, and then keep it running. "quorate promote" makes the standby take over.'
  const command = clientCommand('standby', description)
    .option(
      '--create <folder>',
      "create the first member's data directory, and exit",
      parseNonEmpty,
    )
    .option('--name <name>', 'with --create: name of that member (default: default)')
    .option('--initial-cluster <members>', 'with --create: all members (default: only this one)')
    .option('--wal-dir <folder>', 'with --create: a separate folder for the Raft log')
    .addOption(
      new Option('--compare-every <duration>', 'time between two comparisons of the hashes')
        .argParser(parseTimeout)
        .default(600_000, '10m'),
    )
    .option('--listen-metrics-url <url>', 'serve /metrics at this URL, including the lag')
  return withSourceFlags(command, 'standby')
}

export function promoteCommand(): Command {
  const description =
    'Makes a standby take over. It fences the source, copies the last revisions, and compares the ' +
    'hashes. If anything differs, or you interrupt it, it lifts the fence and changes nothing. ' +
    'Afterwards, move the clients, stop the source, and run it again with --release-leases.'
  const command = clientCommand('promote', description)
    .addOption(
      new Option('--fence-timeout <duration>', 'give up when writes have paused for this long')
        .argParser(parseTimeout)
        .default(60_000, '1m'),
    )
    .addOption(
      new Option(
        '--release-leases',
        "let the source's leases expire, once it is stopped",
      ).conflicts('force'),
    )
    .option('--force', 'take over from a source that is lost; its newest writes may be missing')
    .option(
      '--lock-ttl <duration>',
      "with --force: the longest TTL of your locks, to wait for first (default: the longest lease's, up to 1m)",
      (text) => (parseDurationMs(text) === 0 ? 0 : parseTimeout(text)),
    )
    .option(
      '--bump-revision <count>',
      `with --force: raise the revision by this much (default: ${DEFAULT_BUMP})`,
      parseWholeNumber,
    )
  return withSourceFlags(command, 'standby')
}

export function runStandby(words: readonly string[]): Promise<number> {
  const command = standbyCommand()
  return runClientCommand(command, words, async (to) => {
    const flags = command.opts<StandbyFlags>()
    const { create: dataDirectory, name, initialCluster, walDir: walDirectory } = flags
    const from = await sourceOptions(flags)
    if (dataDirectory !== undefined) {
      const { createStandby } = await import('../standby/creation.ts')
      const options = { dataDirectory, walDirectory, initialCluster, name: name ?? 'default' }
      print(await withClient(from, (source) => createStandby(source, options)).catch(blameSource))
    } else if ((name ?? initialCluster ?? walDirectory) !== undefined) {
      throw new UsageError('--name, --initial-cluster and --wal-dir need --create')
    } else await withPorts(from, to, (ports) => follow(ports, flags))
    return 0
  })
}

async function follow(ports: StandbyPorts, flags: StandbyFlags): Promise<void> {
  const follower = new Follower(ports, flags.compareEvery)
  if (flags.listenMetricsUrl !== undefined) {
    const { serveMetrics } = await import('./metrics-page.ts')
    const { standbyMetrics } = await import('../standby/standby-metrics.ts')
    await serveMetrics(flags.listenMetricsUrl, standbyMetrics(follower, ports.nowMs))
  }
  exitOnSignal()
  await follower.run()
  print(['the standby was promoted, and no longer follows its source'])
}

export function runPromote(words: readonly string[]): Promise<number> {
  const command = promoteCommand()
  return runClientCommand(command, words, async (to) => {
    const flags = command.opts<PromoteFlags>()
    if (flags.force !== true && (flags.lockTtl ?? flags.bumpRevision) !== undefined) {
      throw new UsageError('--lock-ttl and --bump-revision need --force')
    }
    if (flags.bumpRevision === 0) throw new UsageError('--bump-revision must be at least 1')
    const run = flags.force ? runForced : flags.releaseLeases ? runRelease : runFenced
    print(await withPorts(await sourceOptions(flags), to, (ports) => run(ports, flags)))
    return 0
  })
}

async function runFenced(ports: StandbyPorts, { fenceTimeout }: PromoteFlags): Promise<string[]> {
  const { revision, fencedMs = 0 } = await withInterruption((interrupted) => {
    const abort = new AbortController()
    void interrupted.then(() => abort.abort(new Error('the promotion was interrupted')))
    return promote(ports, fenceTimeout, abort.signal)
  })
  return [
    revision === undefined
      ? 'the standby has been promoted'
      : `promoted at revision ${revision} with equal hashes, ${(fencedMs / 1000).toFixed(2)} s after fencing the source`,
    'next, point the clients to the new cluster, and stop all members of the source; do not disarm its alarm',
    'then run this command with --release-leases: until then, the leases of the source do not expire',
  ]
}

async function runForced(ports: StandbyPorts, flags: PromoteFlags): Promise<string[]> {
  const { bumpRevision: bump = DEFAULT_BUMP, lockTtl: lockTtlMs } = flags
  const { revision } = await forcePromotion(ports, { bump, lockTtlMs })
  if (revision === undefined) return ['the standby has been promoted; use --release-leases']
  return [
    `promoted with the source's revisions up to ${revision - bump}; the revision is now ${revision}`,
    'next, point the clients to the new cluster, and never start the source again',
  ]
}

async function runRelease(ports: StandbyPorts): Promise<string[]> {
  const wereHeld = await releaseLeases(ports)
  return [wereHeld ? 'released the leases, each with its full TTL' : 'no leases are held']
}

/** The standby has the source's users, so the source's login is its default. */
export async function withPorts<Result>(
  from: ClientOptions,
  given: ClientOptions,
  use: (ports: StandbyPorts) => Promise<Result>,
): Promise<Result> {
  const to = { ...given, user: given.token === undefined ? (given.user ?? from.user) : undefined }
  const [source, standby] = [new Cluster(from), new Cluster(to)]
  try {
    return await use({
      source: sourceOver(source, from),
      standby: standbyOver(standby, to),
      sleep: (ms, signal) => elapse(ms, undefined, { signal }).catch(() => undefined),
      nowMs: () => performance.now(),
      report: (text) => print([text]),
    })
  } catch (error) {
    const isUnknown = error instanceof Error && /unknown service standbypb/.test(error.message)
    if (!isUnknown && !isRefusal(error, 'not-standby')) throw error
    throw new Error(
      `the cluster at ${to.endpoints.join(',')} is not a standby: it has been promoted, or was ` +
        'not made with "quorate standby --create"; name the standby with --endpoints',
    )
  } finally {
    await Promise.all([source.close(), standby.close()])
  }
}
