/** The tests of etcd that cannot pass with this server, and why. */

import type { Excuse } from './verdicts.ts'

export type Suite = 'common' | 'e2e'

/** A wait for a log line, in the stack trace of a timeout. */
const WAITS = /\(\*ExpectProcess\)\.ExpectFunc/

/** These depend on etcd's insides, or on programs other than the server. */
const ETCD_ONLY: readonly Excuse[] = [
  {
    reason: "it opens etcd's bbolt file",
    sign: /member\/snap\/db/,
    tests: [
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
    sign: /\(\*ExpectProcess\)\.ExpectFunc|failed to find/,
    tests: [
      'TestBootstrapDefragFlag',
      'TestBreakConsistentIndexNewerThanSnapshot',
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
    reason: "it needs etcd's proxy",
    sign: /grpc-proxy|gateway/,
    tests: [
      'TestGateway',
      'TestGrpcProxyAutoSync',
      'TestGrpcProxyTLSVersions',
      'TestGrpcproxyAndCommonName',
    ],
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
  {
    reason: 'Quorate differs: a member that cannot connect to the others does not become ready',
    sign: WAITS,
    tests: ['TestEtcdPeerLocalAddr'],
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
