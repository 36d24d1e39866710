/** The commands that save, restore and copy a cluster's data. */

import type { CommandTable } from '../syntax/command-spec.ts'
import { append, parseDelay, parseInt64, parseWholeNumber } from '../syntax/value-parsers.ts'
import { BACKUP, BACKUP_KEY } from '../backup/backup-table.ts'
import { RESTORE, SNAPSHOT_FILE, SNAPSHOT_RESTORE } from '../restore/restore-table.ts'
import { ALLOW_OPEN_TARGET, BACKUP_KEY_FILE, sourceFlags, TABULAR } from '../syntax/shared-flags.ts'
import { PROMOTE, STANDBY } from '../standby/standby-table.ts'

const snapshots = () => import('./snapshots.ts')

export const DATA_COMMANDS: CommandTable = {
  snapshot: {
    summary: 'Save, inspect and restore snapshot files',
    subcommands: {
      save: {
        summary: "Save one server's data to a file",
        details: 'There is no time limit unless you set --command-timeout.',
        args: [SNAPSHOT_FILE],
        flags: [
          {
            syntax: '--allow-stale',
            help: 'save the data even if no quorum confirms that it is current',
          },
        ],
        load: async () => (await snapshots()).save,
      },
      status: {
        summary: "Print a snapshot's hash, revision, key count and size",
        args: [SNAPSHOT_FILE],
        flags: [BACKUP_KEY_FILE],
        formats: TABULAR,
        isOffline: true,
        load: async () => (await snapshots()).status,
      },
      restore: SNAPSHOT_RESTORE,
    },
  },
  backup: BACKUP,
  'backup-key': BACKUP_KEY,
  restore: RESTORE,
  import: {
    summary: 'Move a running cluster here, with its leases and users',
    description:
      'Copies the keys of a running cluster to another one, then follows changes until stopped. ' +
      'After a restart it resumes where it left off. To migrate: let it catch up, stop the writers, and ' +
      'run it once more with --cut-over; then point the clients to the new cluster.',
    flags: [
      {
        syntax: '--cut-over',
        help: 'finish the import once both sides are equal, and attach leases',
      },
      {
        syntax: '--quiet-time <duration>',
        help: 'cut over only after the source has had no write for this long',
        parse: parseDelay,
        default: 5000,
        shownDefault: '5s',
      },
      {
        syntax: '--prefix <text>',
        help: 'copy only keys with this prefix; may be repeated',
        parse: append,
      },
      {
        syntax: '--dest-prefix <text>',
        help: 'prefix to use in the target; one for each --prefix',
        parse: append,
      },
      { syntax: '--overwrite', help: 'allow changing and deleting keys that exist in the target' },
      ALLOW_OPEN_TARGET,
      {
        syntax: '--max-txn-ops <count>',
        help: "the target's --max-txn-ops; a lower one is detected",
        parse: parseWholeNumber,
        default: 128,
      },
      {
        syntax: '--listen-metrics-url <url>',
        help: 'serve /metrics at this URL, including the lag',
      },
      ...sourceFlags('target'),
    ],
    formats: [],
    isExtension: true,
    usageHint: 'This command copies a cluster. To load a file, use "quorate apply FOLDER FILE".',
    load: async () => (await import('./import.ts')).importKeys,
  },
  standby: STANDBY,
  promote: PROMOTE,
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
      ALLOW_OPEN_TARGET,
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
    load: async () => (await import('./mirror.ts')).makeMirror,
  },
}
