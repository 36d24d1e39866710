/** The commands for leases, locks, elections and services. */

import { InvalidArgumentError } from 'commander'
import type { CommandTable, ValueSpec } from '../syntax/command-spec.ts'
import {
  parseDecimal,
  parseDelay,
  parseInt64,
  parseLeaseId,
  parseTtl,
  parseWholeNumber,
} from '../syntax/value-parsers.ts'
import { SERVICE } from '../service/service-table.ts'
import { WITH_FIELDS } from '../syntax/shared-flags.ts'

const leases = () => import('./leases.ts')
const locks = () => import('./locks.ts')

const LEASE: ValueSpec = {
  syntax: '<id>',
  help: 'lease ID in hexadecimal',
  kind: 'lease',
  parse: parseLeaseId,
}

/** Each waiter reads this many keys at every release. */
const LIMIT_MAX = 1000

function parseLimit(text: string): number {
  const limit = parseWholeNumber(text)
  if (limit >= 1 && limit <= LIMIT_MAX) return limit
  throw new InvalidArgumentError(`It is not between 1 and ${LIMIT_MAX}.`)
}

export const COORDINATION_COMMANDS: CommandTable = {
  lease: {
    summary: 'Manage leases, which delete their keys when they expire',
    subcommands: {
      grant: {
        summary: 'Create a lease',
        args: [{ syntax: '<ttl>', help: 'time to live in seconds', parse: parseDecimal }],
        formats: WITH_FIELDS,
        load: async () => (await leases()).grant,
      },
      revoke: {
        summary: 'End a lease and delete its keys',
        args: [LEASE],
        formats: ['simple', 'json', 'fields'],
        load: async () => (await leases()).revoke,
      },
      timetolive: {
        summary: 'Print the remaining time of a lease',
        args: [LEASE],
        flags: [{ syntax: '--keys', help: 'print its keys too' }],
        formats: WITH_FIELDS,
        load: async () => (await leases()).timeToLive,
      },
      list: {
        summary: 'List all leases',
        formats: WITH_FIELDS,
        ignoresExtraArgs: true,
        load: async () => (await leases()).list,
      },
      'keep-alive': {
        summary: 'Renew a lease until interrupted',
        args: [LEASE],
        flags: [{ syntax: '--once', help: 'renew it once and exit' }],
        formats: WITH_FIELDS,
        load: async () => (await leases()).keepAlive,
      },
    },
  },
  lock: {
    summary: 'Hold a lock until interrupted, or while a program runs',
    details:
      'The program gets ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment, and its exit code ' +
      'becomes the exit code of this command. If the lock is lost, the program and its children ' +
      'are stopped before another holder can start. Put -- before a program that has flags.',
    args: [
      { syntax: '<name>', help: 'name of the lock', kind: 'key' },
      { syntax: '[program...]', help: 'a program and its arguments', kind: 'program' },
    ],
    flags: [
      {
        syntax: '--ttl <seconds>',
        help: 'how long the lock outlives a crash of this command',
        parse: (text) => (/[smh]$/.test(text) ? parseTtl(text) : parseInt64(text)),
        default: 10,
      },
      {
        syntax: '--wait <duration>',
        help: 'exit with 75 if the lock is still taken after this long; 0 tries once (default: no limit)',
        parse: parseDelay,
      },
      {
        syntax: '--hold-at-least <duration>',
        help: 'if the program exits sooner, exit too, but leave the lock held for this long: 5m',
        parse: parseDelay,
      },
      {
        syntax: '--limit <count>',
        help: 'let this many hold the lock at once; all of them must give the same count',
        parse: parseLimit,
        default: 1,
      },
      {
        syntax: '--stop-on-loss',
        help: "also hold the lock until the program's children have exited, and forward signals to them",
      },
      {
        syntax: '--keep-running-without-lock',
        help: 'only warn if the lock is lost, as etcdctl does; two programs may then run at once',
        conflicts: ['stopOnLoss'],
      },
    ],
    formats: WITH_FIELDS,
    load: async () => (await locks()).lock,
  },
  elect: {
    summary: 'Campaign in an election, or follow its leaders',
    args: [
      { syntax: '<name>', help: 'name of the election', kind: 'key' },
      { syntax: '[proposal]', help: 'the value to publish as leader' },
    ],
    flags: [{ syntax: '-l, --listen', help: 'print each leader instead of campaigning' }],
    formats: WITH_FIELDS,
    load: async () => (await locks()).elect,
  },
  service: SERVICE,
}
