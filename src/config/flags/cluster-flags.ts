/** What the members of a cluster have in common, and how they find each other. */

import { anyText, endpoints, oneOf, wholeNumber, type Parsed } from '../flag-values.ts'
import { BOOLEAN, CLIENT_URLS, DURATION, PEER_URLS, type Flag } from './flag.ts'

export const CLUSTER_FLAGS = {
  'advertise-client-urls': {
    ...CLIENT_URLS,
    description: "this member's client URLs as told to clients; needed with --listen-client-urls",
  },
  'initial-advertise-peer-urls': {
    ...PEER_URLS,
    description: "this member's peer URLs as told to other members",
  },
  'initial-cluster': {
    placeholder: 'members',
    default: '',
    shownDefault: '${name}=${initial-advertise-peer-urls}',
    description:
      'all members, as name=url and commas; read when the data directory is new, then no more',
    parse: anyText,
  },
  'discovery-endpoints': {
    placeholder: 'endpoints',
    default: '',
    shownDefault: 'none',
    description: 'another cluster in which the members of a new one find each other',
    parse: endpoints,
  },
  'discovery-token': {
    placeholder: 'token',
    default: '',
    description: 'what those members have in common; takes the place of --initial-cluster-token',
    parse: anyText,
  },
  'discovery-dial-timeout': {
    ...DURATION,
    default: '2s',
    description: 'for a connection to --discovery-endpoints',
  },
  'discovery-request-timeout': {
    ...DURATION,
    default: '5s',
    description: 'for an answer from there',
  },
  'discovery-keepalive-time': {
    ...DURATION,
    default: '2s',
    description: 'time between two pings while the member waits for others; 10s is the least',
  },
  'discovery-keepalive-timeout': {
    ...DURATION,
    default: '6s',
    description: 'how long such a ping may stay unanswered',
  },
  'discovery-srv': {
    placeholder: 'domain',
    default: '',
    shownDefault: 'none',
    description: 'domain whose SRV records list the members of a new cluster',
    parse: anyText,
  },
  'discovery-srv-name': {
    placeholder: 'name',
    default: '',
    description: 'tells clusters in one domain apart: _etcd-server-NAME._tcp.DOMAIN',
    parse: anyText,
  },
  'initial-cluster-state': {
    placeholder: 'state',
    default: 'new',
    description: 'new, or existing to join a cluster that has this member already added',
    parse: clusterState,
  },
  'initial-cluster-token': {
    placeholder: 'token',
    default: 'etcd-cluster',
    description: 'what makes the ids of this cluster different from those of another',
    parse: anyText,
  },
  'force-new-cluster': {
    ...BOOLEAN,
    default: 'false',
    description: 'go on alone with the data of this member: all others are removed for good',
  },
  'rejoin-after-loss': {
    ...BOOLEAN,
    default: 'false',
    description: 'replace this member by a new one when its data is lost and a majority knows it',
  },
  'strict-reconfig-check': {
    ...BOOLEAN,
    default: 'true',
    description: 'refuse changes of members that would cost the cluster its majority',
  },
  'max-learners': {
    placeholder: 'count',
    default: '1',
    description: 'most members without a vote',
    parse: wholeNumber(0),
  },
  'auto-compaction-mode': {
    placeholder: 'mode',
    default: 'periodic',
    description: 'what auto-compaction-retention counts: periodic is time, revision is revisions',
    parse: oneOf(['periodic', 'revision']),
  },
  'auto-compaction-retention': {
    placeholder: 'length',
    default: '0',
    description:
      'history to keep: a duration or a number of hours, or of revisions; 0 is all of it',
    parse: anyText,
  },
} as const satisfies Readonly<Record<string, Flag<unknown>>>

function clusterState(text: string): Parsed<'new' | 'existing'> {
  return text === '' ? { ok: true, value: 'new' } : oneOf(['new', 'existing'])(text)
}
