/**
 * The errors that a client can recognize only by their text, because etcd gives each of their codes
 * to several errors. Every other decision uses a code or a field.
 */

/** Part of the reason if a running member has no room for this client. */
export const REFUSED = 'refused the connection'

/** Names and texts are those of `src/server/errors.ts`. */
export const REFUSAL_TEXTS = {
  'auth-failed': 'etcdserver: authentication failed, invalid user ID or password',
  'auth-not-enabled': 'etcdserver: authentication is not enabled',
  compacted: 'etcdserver: mvcc: required revision has been compacted',
  future: 'etcdserver: mvcc: required revision is a future revision',
  'invalid-auth-management': 'etcdserver: invalid auth management',
  'invalid-auth-token': 'etcdserver: invalid auth token',
  'lease-exists': 'etcdserver: lease already exists',
  'lease-not-found': 'etcdserver: requested lease not found',
  'no-leader': 'etcdserver: no leader',
  'no-space': 'etcdserver: mvcc: database space exceeded',
  'not-standby': 'etcdserver: this cluster is not a standby',
  'not-supported-for-learner': 'etcdserver: rpc not supported for learner',
  'permission-denied': 'etcdserver: permission denied',
  'request-too-large': 'etcdserver: request is too large',
  'role-already-exists': 'etcdserver: role name already exists',
  'root-role-not-exist': 'etcdserver: root user does not have root role',
  'standby-broken': 'etcdserver: the standby is broken',
  'standby-differs': "etcdserver: the revisions do not continue the standby's history",
  'standby-moved': 'etcdserver: the standby is not in the expected state',
  'too-many-ops': 'etcdserver: too many operations in txn request',
  'too-many-requests': 'etcdserver: too many requests',
  'user-already-exists': 'etcdserver: user name already exists',
  'user-empty': 'etcdserver: user name is empty',
} as const

/** These come from etcd's libraries, or vary between its versions. */
const REFUSAL_PATTERNS = {
  /** Early releases of etcd 3.4 send the second text, with the code UNKNOWN. */
  'auth-old-revision': /(?:etcdserver: revision of auth store|auth: revision in header) is old$/,
  /** Tells a server's own error from a failure of the connection or of a proxy. */
  'from-server': /^etcdserver:/,
  /** `explainMemoryStop` adds this to the server's error. */
  'memory-stop': /database space exceeded, because a member has run out of memory/,
  'message-too-large': /larger than max|the request has \d+ bytes/,
  'bad-value': /" breaks the schema "|^the schema ".*" is invalid: /,
  'folder-quota': /etcdserver: the folder ".*" would exceed its quota of /s,
  'company-login-refused': /etcdserver: company login refused: /,
  'no-password-user': /no password user/,
  /** The call was not sent, or its stream was refused: HTTP/2 promises that this had no effect. */
  'not-taken':
    /^the connection was lost(?: before the call was sent|: Stream .* NGHTTP2_REFUSED_STREAM$)/,
  'received-too-large': /received message larger than max/,
  /** The client has dropped the response, so the call took effect. */
  'response-too-large': /^the response has \d+ bytes, and the client's limit is /,
  /** The call had no effect. The rest of the sentence differs between Quorate's releases. */
  'short-of-memory': /^the member is short of memory/,
} as const

export type RefusalName = keyof typeof REFUSAL_TEXTS | keyof typeof REFUSAL_PATTERNS

const REFUSALS = { ...REFUSAL_TEXTS, ...REFUSAL_PATTERNS }

/** Whether the server refused a call with one of these errors. A caller may have added a prefix. */
export function isRefusal(error: unknown, ...names: readonly RefusalName[]): boolean {
  if (!(error instanceof Error)) return false
  return names.some((name) => {
    const text = REFUSALS[name]
    return typeof text === 'string' ? error.message.endsWith(text) : text.test(error.message)
  })
}
