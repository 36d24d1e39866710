/** Selects among Kubernetes' integration tests. Almost every test starts an API server. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { kubernetesSources } from '../../interop/kubernetes/sources.ts'

/** Packages below Kubernetes' `test/integration`, with the tests that depend most on the store. */
const DEFAULT_TESTS: Readonly<Record<string, readonly string[]>> = {
  apiserver: [
    'TestListOptions',
    'TestListResourceVersion0',
    'TestAPIListChunking',
    'TestAPIListChunkingWithLabelSelector',
    'TestNameInFieldSelector',
    'TestShardedList',
    'TestShardedListComplete',
    'TestShardedWatch',
    'TestWatchCacheUpdatedByEtcd',
    'TestWatchTransformCaching',
    'TestTransform',
    'TestMetadataClient',
    'TestPatchConflicts',
    'Test202StatusCode',
    'TestEmulatedStorageVersion',
  ],
  etcd: [
    'TestEtcdStoragePath',
    'TestCrossGroupStorage',
    'TestOverlappingBuiltInResources',
    'TestOverlappingCustomResourceAPIService',
    'TestOverlappingCustomResourceCustomResourceDefinition',
  ],
  apimachinery: [
    'TestWatchNamespaceEvent',
    'TestWatchRestartsIfTimeoutNotReached',
    'TestReflectorWatchListFallback',
  ],
  controlplane: [
    'TestLivezAndReadyz',
    'TestObjectSizeResponses',
    'TestReconcilerAPIServerLeaseCombined',
  ],
  'controlplane/transformation': [
    'TestSecretsShouldBeTransformed',
    'TestEncryptSupportedForAllResourceTypes',
    'TestListCorruptObjects',
    'TestKMSProvider',
    'TestKMSv2Provider',
  ],
}

export interface KubernetesTest {
  /** The package, such as `apiserver`. */
  readonly suite: string
  /** The folder with the package's sources. */
  readonly sources: string
  readonly test: string
}

/**
 * Returns the default tests, or all tests of their packages whose `PACKAGE/TEST` matches `only`.
 */
export function selectTests(only: RegExp | undefined): KubernetesTest[] {
  const root = join(kubernetesSources(), 'test/integration')
  return Object.entries(DEFAULT_TESTS).flatMap(([suite, defaults]) => {
    const sources = join(root, suite)
    const tests =
      only === undefined
        ? defaults
        : testsIn(sources).filter((test) => only.test(`${suite}/${test}`))
    return tests.map((test) => ({ suite, sources, test }))
  })
}

function testsIn(sources: string): string[] {
  return readdirSync(sources)
    .filter((file) => file.endsWith('_test.go'))
    .map((file) => readFileSync(join(sources, file), 'utf8'))
    .flatMap((text) => text.match(/(?<=^func )Test\w+(?=\(\w+ \*testing\.T\))/gm) ?? [])
}
