/** `quorate restore FILE`: a data directory from a snapshot, with the flags of etcdutl's command. */

import { Command, CommanderError } from 'commander'
import type { Logger } from '../base/ports.ts'
import { founding } from '../server/bootstrap/origin.ts'
import { leadToSame, lookUpHost } from '../server/bootstrap/peer-places.ts'
import { HELP_LAYOUT } from '../config/help-layout.ts'
import { readInitialCluster } from '../config/initial-cluster.ts'
import { parseUrls, PEER_SCHEMES } from '../config/server-url.ts'
import { restoreSnapshot, type RestoreOptions } from '../server/etcd-files/etcd-restore.ts'
import { visible } from '../config/texts.ts'
import { parseWholeNumber } from './client-command.ts'
import { parseFlags } from './flag-forms.ts'
import { counted } from './output.ts'

interface Flags {
  readonly name: string
  readonly dataDir?: string
  readonly walDir?: string
  readonly initialCluster: string
  readonly initialClusterToken: string
  readonly initialAdvertisePeerUrls: string
  readonly skipHashCheck?: boolean
  readonly bumpRevision: number
  readonly markCompacted?: boolean
}

const DEFAULT_PEER_URL = 'http://localhost:2380'

/** 0 when the directory is there, 1 when the file or the disk did not do, 2 for wrong flags. */
export async function runRestore(words: readonly string[]): Promise<number> {
  const program = newProgram()
  try {
    parseFlags(program, words)
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    return error.exitCode === 0 ? 0 : 2
  }
  const [file = ''] = program.args
  const options = await optionsOf(file, program.opts<Flags>())
  if (typeof options === 'string') return fail(options, 2)
  const restored = await restoreSnapshot(options, LOGGER)
  if (!restored.ok) return fail(restored.message, 1)
  const { revision, keys, leases } = restored
  process.stdout.write(
    `restored revision ${revision} with ${counted(keys, 'key')} and ${counted(leases, 'lease')} to ${options.dataDirectory}\n`,
  )
  return 0
}

function newProgram(): Command {
  return new Command('quorate restore')
    .description(
      "Makes the data directory of a member from a snapshot, Quorate's or etcd's. Run it once for " +
        'each member of the new cluster, with the same file and the same initial cluster.',
    )
    .configureHelp(HELP_LAYOUT)
    .argument('<file>', 'the snapshot')
    .option('--data-dir <folder>', 'the new data directory (default: <name>.etcd)')
    .option('--wal-dir <folder>', 'a folder on another disk for the Raft log')
    .option('--name <name>', 'name of this member', 'default')
    .option('--initial-cluster <members>', 'all members', `default=${DEFAULT_PEER_URL}`)
    .option('--initial-cluster-token <text>', 'tells clusters apart', 'etcd-cluster')
    .option('--initial-advertise-peer-urls <urls>', "this member's peer URLs", DEFAULT_PEER_URL)
    .option('--skip-hash-check', 'take a file without a hash: a copy of member/snap/db')
    .option('--bump-revision <count>', 'let revisions go on so much higher', parseWholeNumber, 0)
    .option(
      '--mark-compacted',
      'compact up to there, so that clients read anew; goes with the above',
    )
    .exitOverride()
}

/** The options, or a sentence about what is wrong with the flags. */
async function optionsOf(file: string, flags: Flags): Promise<RestoreOptions | string> {
  const { name, initialCluster, initialClusterToken, initialAdvertisePeerUrls } = flags
  if (flags.bumpRevision > 0 !== (flags.markCompacted === true)) {
    return '--mark-compacted is required with --bump-revision, and disallowed without it'
  }
  const urls = parseUrls(initialAdvertisePeerUrls, PEER_SCHEMES)
  if (!urls.ok) return `invalid value for --initial-advertise-peer-urls: ${urls.reason}`
  const settings = { name, state: 'new', advertisedPeerUrls: urls.urls } as const
  const cluster = readInitialCluster(initialCluster, '--initial-cluster', settings)
  if (!cluster.ok) return cluster.message
  const { doubt } = cluster
  if (doubt !== undefined && !(await leadToSame(doubt.listed, doubt.advertised, lookUpHost))) {
    return doubt.message
  }
  return {
    file,
    dataDirectory: flags.dataDir ?? `${name}.etcd`,
    walDirectory: flags.walDir,
    identity: founding(name, cluster.members, initialClusterToken),
    skipHashCheck: flags.skipHashCheck === true,
    bumpRevision: flags.bumpRevision,
  }
}

function fail(message: string, exitCode: number): number {
  process.stderr.write(`${visible(message)}\n`)
  return exitCode
}

/** What a store has to say here is of interest when it goes wrong. */
const LOGGER: Logger = {
  debug: ignore,
  info: ignore,
  warn: (message) => void process.stderr.write(`${message}\n`),
  error: (message) => void process.stderr.write(`${message}\n`),
}

function ignore(): void {
  return undefined
}
