/** The tests of etcd that cannot pass with this server, and why. */

import type { Excuse } from './verdicts.ts'

export type Suite = 'common' | 'e2e'

/** A wait for a log line timed out, or was still going on when the test's time ran out. */
const WAITS = /context done before matching log found|\(\*ExpectProcess\)\.ExpectFunc/

/** These depend on etcd's implementation, or on programs other than the server. */
const ETCD_ONLY: readonly Excuse[] = [
  {
    reason: "it opens etcd's bbolt file",
    sign: /member\/snap\/db|failed to open database|invalid database|db: copy_file_range/,
    tests: [
      'TestBreakConsistentIndexNewerThanSnapshot',
      'TestCompactHashCheckDetectCorruption',
      'TestCompactHashCheckDetectCorruptionWithFeatureGate',
      'TestCtlV3DefragOffline',
      'TestEtcdCorruptHash',
      'TestEtctlutlMigrate',
      'TestForceNewCluster_BackendConsistentIndexAheadOfWAL',
      'TestForceNewCluster_MemberCount',
      'TestHTTPLivezReadyzHandler/corrupt',
      'TestPeriodicCheckDetectsCorruption',
    ],
  },
  {
    reason: "it waits for a log line of etcd's own",
    sign: WAITS,
    tests: [
      'TestBootstrapDefragFlag',
      'TestCompactHashCheckDetectCorruptionInterrupt',
      'TestCompactHashCheckDetectCorruptionInterruptWithFeatureGate',
      'TestEtcdDeprecatedFlags',
      'TestSnapshotCatchupEntriesFlag',
      'TestV2DeprecationEnforceDefaultValue',
      'TestWarningApplyDuration',
    ],
  },
  {
    reason: "it waits for a log line of Go's TLS or HTTP/2 library",
    sign: WAITS,
    tests: ['TestEtcdPeerCNAuth', 'TestEtcdPeerMultiCNAuth'],
  },
  {
    reason: "it needs Go's TLS: OpenSSL takes a certificate with its CA's name for self-signed",
    sign: WAITS,
    tests: ['TestEtcdPeerLocalAddr'],
  },
  {
    reason: "it needs etcd's proxy",
    sign: /there is no command (gateway|grpc-proxy)|--endpoints=127\.0\.0\.1:32379 put/,
    tests: ['TestGateway', 'TestGrpcProxyAutoSync', 'TestGrpcProxyTLSVersions'],
  },
  {
    reason: "it needs the metrics of etcd's proxy, of bbolt and of the Go runtime",
    sign: /Some metrics are missing/,
    tests: ['TestNoMetricsMissing'],
  },
]

/** Quorate differs from etcd on purpose; docs/compatibility.md lists these differences. */
const DIFFERENCES: readonly Excuse[] = [
  {
    reason:
      'Quorate differs: its snapshots name no storage version, so that older etcd restores them',
    sign: /expected "3\.7\.0", got ""/,
    tests: ['TestCtlV3SnapshotVersion'],
  },
  {
    reason: "Quorate differs: it starts with etcd 3.5's --v2-deprecation=not-yet",
    sign: WAITS,
    tests: ['TestV2DeprecationNotYet'],
  },
]

export const EXCUSES: Readonly<Record<Suite, readonly Excuse[]>> = {
  common: [
    {
      reason: "it waits for a log line of Go's HTTP/2 library",
      sign: /AssertAuthority/,
      tests: ['TestAuthority'],
    },
  ],
  e2e: [...ETCD_ONLY, ...DIFFERENCES],
}
