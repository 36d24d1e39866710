/** The commands that create a data directory: etcdutl's `snapshot restore`, and `restore`. */

import type { CommandSpec, FlagSpec, ValueSpec } from '../syntax/command-spec.ts'
import { parseTimeFlag, TIME_FORMS } from '../syntax/time-argument.ts'
import {
  parseClusterId,
  parseNonEmpty,
  parseRevision,
  parseWholeNumber,
} from '../syntax/value-parsers.ts'
import { BACKUP_KEY_FILE, S3_ENDPOINT } from '../syntax/shared-flags.ts'

const actions = () => import('./restore.ts')

export const SNAPSHOT_FILE: ValueSpec = {
  syntax: '<file>',
  help: 'the snapshot file',
  kind: 'file',
}
/** These say where in a backup folder to look. */
export const REPOSITORY_FLAGS: readonly FlagSpec[] = [
  {
    syntax: '--history <number>',
    help: 'the timeline, if the folder has several that differ',
    parse: parseWholeNumber,
  },
  {
    syntax: '--cluster-id <id>',
    help: 'the cluster, if the folder has backups of several',
    parse: parseClusterId,
  },
  S3_ENDPOINT,
  BACKUP_KEY_FILE,
]

/** For the commands that read from a backup instead of the cluster. */
export function fromFlags(what: string): readonly FlagSpec[] {
  const help = `read ${what} from a backup folder, s3://bucket/prefix or a snapshot file`
  return [
    { syntax: '--from <backup>', help, kind: 'file', parse: parseNonEmpty },
    ...REPOSITORY_FLAGS,
  ]
}

const PEER_URL = 'http://localhost:2380'

const MEMBER_FLAGS: readonly FlagSpec[] = [
  {
    syntax: '--data-dir <folder>',
    help: 'the new data directory (default: <name>.etcd)',
    kind: 'folder',
  },
  { syntax: '--wal-dir <folder>', help: 'a separate folder for the Raft log', kind: 'folder' },
  { syntax: '--name <name>', help: 'name of this member', default: 'default' },
  { syntax: '--initial-cluster <members>', help: 'all members', default: `default=${PEER_URL}` },
  {
    syntax: '--initial-cluster-token <text>',
    help: 'distinguishes this cluster from others',
    default: 'etcd-cluster',
  },
  {
    syntax: '--initial-advertise-peer-urls <urls>',
    help: "this member's peer URLs",
    default: PEER_URL,
  },
]

const FILE_FLAGS: readonly FlagSpec[] = [
  {
    syntax: '--allow-split-brain',
    help: 'restore a standby or a fenced cluster, although its counterpart may accept writes',
  },
  {
    syntax: '--mark-compacted',
    help: 'compact at the raised revision, so that watchers read again; "restore" always does',
  },
  {
    syntax: '--skip-hash-check',
    help: 'accept a file without a hash, such as a copy of member/snap/db',
  },
  {
    syntax: '--initial-memory-map-size <bytes>',
    help: 'no effect; accepted as in etcdutl',
    parse: parseWholeNumber,
  },
]

const BUMP: FlagSpec = {
  syntax: '--bump-revision <count>',
  help: 'raise the revision by this much',
  parse: parseWholeNumber,
}

export const SNAPSHOT_RESTORE: CommandSpec = {
  summary: "Create a member's data directory from a snapshot",
  details:
    'The snapshot may come from Quorate or from etcd. Run this once for each member of the new ' +
    'cluster, with the same file and the same --initial-cluster.',
  args: [SNAPSHOT_FILE],
  flags: [...MEMBER_FLAGS, { ...BUMP, default: 0 }, ...FILE_FLAGS, BACKUP_KEY_FILE],
  isOffline: true,
  load: async () => (await actions()).snapshotRestore,
}

export const RESTORE: CommandSpec = {
  summary: "Create a member's data directory from a backup",
  details:
    'The backup may come from Quorate or from etcd. A folder is restored to its newest revision, ' +
    'unless you choose an earlier point. For a cluster, restore one member; the command then ' +
    'prints the command for each of the others. With --first-member, they join it instead.',
  args: [
    { syntax: '<backup>', help: 'a snapshot file, a folder, or s3://bucket/prefix', kind: 'file' },
  ],
  flags: [
    { syntax: '--rev <revision>', help: 'restore a folder to this revision', parse: parseRevision },
    {
      syntax: '--at <time>',
      help: `restore a folder to this time: ${TIME_FORMS}`,
      parse: parseTimeFlag,
    },
    ...REPOSITORY_FLAGS,
    { syntax: '--dry-run', help: 'read the backup and show the state, but create nothing' },
    {
      syntax: '--copy',
      help: 'make a second cluster, for a rehearsal or for staging; the backup is only read',
    },
    {
      syntax: '--first-member',
      help: 'create a cluster of this member alone; the others join it if they have --restore-if-empty or --rejoin-after-loss',
    },
    {
      syntax: '--empty',
      help: 'create a cluster without data that takes over the repository, if nothing there can be restored',
      conflicts: ['rev', 'at', 'history', 'clusterId', 'copy'],
    },
    ...MEMBER_FLAGS,
    {
      ...BUMP,
      help: `${BUMP.help}, and compact, so that clients reload (default: at least 1000000000)`,
    },
    ...FILE_FLAGS,
  ],
  isOffline: true,
  isExtension: true,
  load: async () => (await actions()).restore,
}
