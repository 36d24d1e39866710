/** The process of one member: its name, files, addresses and times. */

import {
  anyText,
  datacenter,
  milliseconds,
  oneOf,
  resolvers,
  urlsOr,
  wholeNumber,
  zones,
} from '../flag-values.ts'
import { BOOLEAN, CLIENT_URLS, FILE, HTTP_URLS, PEER_URLS, type Flag } from './flag.ts'

export const MEMBER_FLAGS = {
  name: {
    placeholder: 'name',
    default: 'default',
    description: 'human-readable name of this member',
    parse: anyText,
  },
  'data-dir': {
    placeholder: 'folder',
    default: '',
    shownDefault: '${name}.etcd',
    description: 'where the Raft log and the store are kept',
    parse: anyText,
  },
  'wal-dir': {
    placeholder: 'folder',
    default: '',
    shownDefault: 'in the data directory',
    description: 'a folder on another disk, in which a new member keeps its Raft log',
    parse: anyText,
  },
  'listen-client-urls': {
    ...CLIENT_URLS,
    description: 'where to listen for clients; https needs --cert-file and --key-file',
  },
  'listen-client-http-urls': {
    ...HTTP_URLS,
    description: 'where to listen for HTTP; --listen-client-urls then serves gRPC alone',
  },
  'enable-grpc-gateway': {
    ...BOOLEAN,
    default: 'true',
    description: 'serve the API as JSON over HTTP too',
  },
  console: {
    placeholder: 'on|read-only|off',
    default: 'on',
    description: 'pages for a browser at /ui/; read-only ones change nothing',
    parse: oneOf(['on', 'read-only', 'off']),
  },
  'listen-dns-urls': {
    placeholder: 'urls',
    default: '',
    shownDefault: 'none',
    description: 'where to answer DNS from the keys below /skydns, such as dns://0.0.0.0:53',
    parse: urlsOr(undefined, ['dns']),
  },
  'dns-zones': {
    placeholder: 'names',
    default: 'skydns.local',
    description: 'domains that those keys are in, such as skydns.local,10.in-addr.arpa',
    parse: zones,
  },
  'dns-forwarders': {
    placeholder: 'resolvers',
    default: '',
    shownDefault: 'none',
    description: 'who answers for other domains; without any they are refused',
    parse: resolvers,
  },
  datacenter: {
    placeholder: 'name',
    default: '',
    shownDefault: 'none',
    description: "the name by which DNS knows this data centre's services too, as it does others'",
    parse: datacenter,
  },
  'listen-peer-urls': {
    ...PEER_URLS,
    description: 'where to listen for the other members; https needs --peer-cert-file',
  },
  'heartbeat-interval': {
    placeholder: 'ms',
    default: '100',
    description: 'time between two heartbeats of the leader',
    parse: milliseconds,
  },
  'election-timeout': {
    placeholder: 'ms',
    default: '1000',
    description: 'silence of the leader after which a member stands for election',
    parse: milliseconds,
  },
  'snapshot-count': {
    placeholder: 'entries',
    default: '10000',
    description: 'applied log entries between two checkpoints',
    parse: wholeNumber(0),
  },
  'snapshot-catchup-entries': {
    placeholder: 'entries',
    default: '5000',
    description: 'log entries kept behind a checkpoint for members that lag',
    parse: wholeNumber(0),
  },
  'initial-election-tick-advance': {
    ...BOOLEAN,
    default: 'true',
    description: 'shorten the wait for the first election after a start',
  },
  'pre-vote': {
    ...BOOLEAN,
    default: 'true',
    description: 'ask for votes on trial first, so that a member coming back disturbs nobody',
  },
  'unsafe-no-fsync': {
    ...BOOLEAN,
    default: 'false',
    description:
      'do not sync the Raft log: after a crash of the machine the member may not start again',
  },
  'config-file': {
    ...FILE,
    description: 'YAML file with these settings; all other flags and variables are then ignored',
  },
} as const satisfies Readonly<Record<string, Flag<unknown>>>
