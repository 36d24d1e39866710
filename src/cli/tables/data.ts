/** The commands that save, restore and copy a cluster's data. */

import type { CommandSpec, CommandTable, ValueSpec } from '../command-spec.ts'
import { parseInt64, parseWholeNumber } from '../value-parsers.ts'
import { TABULAR } from './shared.ts'

const snapshots = () => import('../actions/snapshots.ts')
const restore = () => import('../actions/restore.ts')

const FILE: ValueSpec = { syntax: '<file>', help: 'the snapshot file', kind: 'file' }
const PEER_URL = 'http://localhost:2380'

const RESTORE: Omit<CommandSpec, 'load'> = {
  summary: "Create a member's data directory from a snapshot",
  details:
    'The snapshot may come from Quorate or from etcd. Run this once for each member of the new ' +
    'cluster, with the same file and the same --initial-cluster.',
  args: [FILE],
  flags: [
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
    {
      syntax: '--skip-hash-check',
      help: 'accept a file without a hash, such as a copy of member/snap/db',
    },
    {
      syntax: '--bump-revision <count>',
      help: 'raise the revision by this much',
      parse: parseWholeNumber,
      default: 0,
    },
    {
      syntax: '--mark-compacted',
      help: 'compact at the raised revision, so that watchers read again; required with --bump-revision',
    },
    {
      syntax: '--initial-memory-map-size <bytes>',
      help: 'no effect; accepted as in etcdutl',
      parse: parseWholeNumber,
    },
  ],
  isOffline: true,
}

export const DATA_COMMANDS: CommandTable = {
  snapshot: {
    summary: 'Save, inspect and restore snapshot files',
    subcommands: {
      save: {
        summary: "Save one server's data to a file",
        details: 'There is no time limit unless you set --command-timeout.',
        args: [FILE],
        load: async () => (await snapshots()).save,
      },
      status: {
        summary: "Print a snapshot's hash, revision, key count and size",
        args: [FILE],
        formats: TABULAR,
        isOffline: true,
        load: async () => (await snapshots()).status,
      },
      restore: { ...RESTORE, load: async () => (await restore()).restore(process.stderr) },
    },
  },
  backup: {
    summary: 'Save verified snapshots to a folder, once or on a schedule',
    isExtension: true,
    loadStandalone: async () => (await import('../backup-command.ts')).runBackup,
    loadDeclaration: async () => (await import('../backup-command.ts')).backupCommand(),
  },
  restore: {
    ...RESTORE,
    isExtension: true,
    load: async () => (await restore()).restore(process.stdout),
  },
  import: {
    summary: 'Move a running cluster here, with its leases and users',
    isExtension: true,
    loadStandalone: async () => (await import('../import-command.ts')).runImportCommand,
    loadDeclaration: async () => (await import('../import-command.ts')).importCommand(),
  },
  standby: {
    summary: 'Keep a standby cluster at the revisions of another cluster',
    isExtension: true,
    loadStandalone: async () => (await import('../standby-commands.ts')).runStandby,
    loadDeclaration: async () => (await import('../standby-commands.ts')).standbyCommand(),
  },
  promote: {
    summary: 'Make a standby take over from its source',
    isExtension: true,
    loadStandalone: async () => (await import('../standby-commands.ts')).runPromote,
    loadDeclaration: async () => (await import('../standby-commands.ts')).promoteCommand(),
  },
  'make-mirror': {
    summary: 'Copy keys to another cluster, and then every change',
    details: 'Prints the number of copied changes every 30 seconds.',
    args: [{ syntax: '<destination>', help: 'a server of the other cluster', kind: 'endpoint' }],
    flags: [
      { syntax: '--prefix <text>', help: 'copy only keys with this prefix', kind: 'key' },
      { syntax: '--dest-prefix <text>', help: 'replace the prefix with this one' },
      { syntax: '--no-dest-prefix', help: 'remove the prefix' },
      {
        syntax: '--rev <revision>',
        help: 'copy only changes from this revision on',
        parse: parseInt64,
      },
      {
        syntax: '--max-txn-ops <count>',
        help: 'maximum changes in one transaction',
        parse: parseWholeNumber,
        default: 128,
      },
      { syntax: '--dest-cacert <file>', help: '--cacert for the destination', kind: 'file' },
      { syntax: '--dest-cert <file>', help: '--cert for the destination', kind: 'file' },
      { syntax: '--dest-key <file>', help: '--key for the destination', kind: 'file' },
      {
        syntax: '--dest-insecure-transport',
        help: '--insecure-transport for the destination',
        default: true,
      },
      { syntax: '--dest-user <name[:password]>', help: '--user for the destination' },
      { syntax: '--dest-password <text>', help: '--password for the destination' },
    ],
    load: async () => (await import('../actions/mirror.ts')).makeMirror,
  },
}
