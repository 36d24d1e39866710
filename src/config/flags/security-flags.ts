/** Certificates, passwords and tokens, and who may use the server from where. */

import {
  anyText,
  cipherSuites,
  logOutputs,
  origins,
  textList,
  tlsVersionOr,
  uint32,
  wholeNumber,
} from '../flag-values.ts'
import { BOOLEAN, FILE, type Flag } from './flag.ts'

export const SECURITY_FLAGS = {
  'cert-file': {
    ...FILE,
    description: 'path to the client server TLS cert file; read again when it changes',
  },
  'key-file': {
    ...FILE,
    description: 'path to the client server TLS key file',
  },
  'client-cert-auth': {
    ...BOOLEAN,
    default: 'false',
    description: 'enable client cert authentication',
  },
  'client-crl-file': {
    ...FILE,
    description: 'path to the client certificate revocation list file',
  },
  'trusted-ca-file': {
    ...FILE,
    description:
      'path to the client server TLS trusted CA cert file; clients then need a certificate',
  },
  'client-cert-allowed-hostname': {
    placeholder: 'hosts',
    default: '',
    shownDefault: 'any',
    description: "hosts of which a client's certificate must name one",
    parse: textList,
  },
  'auto-tls': {
    ...BOOLEAN,
    default: 'false',
    description: 'without --cert-file, serve clients with a certificate that is made at the start',
  },
  'peer-cert-file': {
    ...FILE,
    description: 'certificate for the other members, shown to whom this one dials as well',
  },
  'peer-key-file': {
    ...FILE,
    description: 'its private key',
  },
  'peer-trusted-ca-file': {
    ...FILE,
    description: 'authorities that sign certificates of members; all then need one',
  },
  'peer-client-cert-auth': {
    ...BOOLEAN,
    default: 'false',
    description: 'ask other members for a certificate',
  },
  'peer-client-cert-file': {
    ...FILE,
    shownDefault: '${peer-cert-file}',
    description: 'certificate to show when this member dials another',
  },
  'peer-client-key-file': {
    ...FILE,
    shownDefault: '${peer-key-file}',
    description: 'its private key',
  },
  'peer-cert-allowed-cn': {
    placeholder: 'names',
    default: '',
    shownDefault: 'any',
    description: "common names that a member's certificate may have",
    parse: textList,
  },
  'peer-cert-allowed-hostname': {
    placeholder: 'hosts',
    default: '',
    shownDefault: 'any',
    description: "hosts of which a member's certificate must name one",
    parse: textList,
  },
  'peer-skip-client-san-verification': {
    ...BOOLEAN,
    default: 'false',
    description: 'do not ask whether a member dials from an address that its certificate names',
  },
  'peer-crl-file': {
    ...FILE,
    description: 'list of revoked certificates of members',
  },
  'peer-auto-tls': {
    ...BOOLEAN,
    default: 'false',
    description: 'without --peer-cert-file, encrypt between members without checking who they are',
  },
  'self-signed-cert-validity': {
    placeholder: 'years',
    default: '1',
    description: 'how long certificates of --auto-tls and --peer-auto-tls are valid',
    parse: wholeNumber(0),
  },
  'cipher-suites': {
    placeholder: 'names',
    default: '',
    shownDefault: 'all that are safe',
    description: "comma-separated list of supported TLS cipher suites, by Go's names",
    parse: cipherSuites,
  },
  'tls-min-version': {
    placeholder: 'version',
    default: 'TLS1.2',
    description: 'minimum TLS version: TLS1.2 or TLS1.3',
    parse: tlsVersionOr('TLSv1.2'),
  },
  'tls-max-version': {
    placeholder: 'version',
    default: '',
    shownDefault: 'TLS1.3',
    description: 'maximum TLS version: TLS1.2 or TLS1.3',
    parse: tlsVersionOr('TLSv1.3'),
  },
  'discovery-insecure-transport': {
    ...BOOLEAN,
    default: 'true',
    description: 'speak to --discovery-endpoints without TLS, unless another setting asks for it',
  },
  'discovery-insecure-skip-tls-verify': {
    ...BOOLEAN,
    default: 'false',
    description: 'take any certificate there: for tests',
  },
  'discovery-cacert': {
    ...FILE,
    description: 'authorities that sign the certificates of --discovery-endpoints',
  },
  'discovery-cert': {
    ...FILE,
    description: 'certificate to show there',
  },
  'discovery-key': {
    ...FILE,
    description: 'its private key',
  },
  'discovery-user': {
    placeholder: 'name',
    default: '',
    description: 'who registers there, as name or name:password',
    parse: anyText,
  },
  'discovery-password': {
    placeholder: 'text',
    default: '',
    description: 'the password, when --discovery-user has none',
    parse: anyText,
  },
  cors: {
    placeholder: 'origins',
    default: '',
    shownDefault: 'none',
    description: 'web pages of other origins that may use the server, or * for all',
    parse: origins,
  },
  'host-whitelist': {
    placeholder: 'hosts',
    default: '',
    shownDefault: 'any',
    description:
      'names under which HTTP without TLS is served; * also admits web pages of any name',
    parse: textList,
  },
  'auth-token': {
    placeholder: 'type',
    default: 'simple',
    description: 'simple, or jwt,sign-method=RS256,priv-key=FILE and further options',
    parse: anyText,
  },
  'auth-token-ttl': {
    placeholder: 'seconds',
    default: '300',
    description: 'how long a simple token lives that is not used, in seconds',
    parse: uint32,
  },
  'bcrypt-cost': {
    placeholder: 'cost',
    default: '10',
    description: 'work that hashing a password takes: 4 to 31, each step doubles it',
    parse: uint32,
  },
  'audit-log': {
    placeholder: 'outputs',
    default: '',
    shownDefault: 'none',
    description: 'where logins, refusals and changes of rights are written: as for --log-outputs',
    parse: (text) => (text === '' ? { ok: true, value: [] } : logOutputs(text)),
  },
} as const satisfies Readonly<Record<string, Flag<unknown>>>
