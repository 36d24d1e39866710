/** A suite whose tests share a real control plane. Only the kubelet is a stand-in. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, type TestContext } from 'vitest'
import {
  AS_ROOT,
  findEtcd,
  findProgram,
  isMissing,
  suiteName,
} from '../../support/programs/programs.ts'
import { builtRelease, findRelease, type ReleaseName } from '../../support/programs/releases.ts'
import { ROOT } from '../files.ts'
import { ControlPlane } from './control-plane.ts'
import { builtImage } from './image.ts'
import { Installation, ROLLOUT_MS } from './installation.ts'
import { Kubelet } from './kubelet.ts'

const PROGRAMS = [
  ...['kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy', 'coredns'],
  ...['helm', 'kubectl', 'buildah', 'ip', 'iptables', 'curl', 'nsenter', 'setpriv', 'openssl'],
]
const NEEDS = [AS_ROOT, findEtcd(), ...PROGRAMS.map((name) => findProgram(name))]
const TIMEOUT_MS = 3 * ROLLOUT_MS

/** Pods can run this checkout as `quorate:new`, and each of the `releases` as `quorate:VERSION`. */
export function describeInKubernetes(
  name: string,
  releases: readonly ReleaseName[],
  define: (namespaceFor: (test: TestContext) => Promise<Installation>) => void,
): void {
  const needs = [...NEEDS, ...releases.map((release) => findRelease(release))]
  const options = { concurrent: true, timeout: TIMEOUT_MS }
  describe.skipIf(isMissing(...needs))(suiteName(name, ...needs), options, () => {
    const closers: (() => unknown)[] = []
    let plane: ControlPlane
    let kubelet: Kubelet
    beforeAll(async () => {
      const checkouts = [
        ['new', ROOT] as const,
        ...releases.map((tag) => [tag, builtRelease(tag)] as const),
      ]
      const images = await Promise.all(
        checkouts.map(
          async ([tag, checkout]) => [`quorate:${tag}`, await builtImage(checkout)] as const,
        ),
      )
      const folder = mkdtempSync(join(tmpdir(), 'kubernetes-'))
      closers.push(() => rmSync(folder, { recursive: true }))
      plane = await ControlPlane.create(folder)
      closers.push(() => plane.sandbox.close())
      await plane.start()
      kubelet = new Kubelet(plane, Object.fromEntries(images))
      closers.push(() => kubelet.stop())
    }, TIMEOUT_MS)
    afterAll(async () => {
      await closers.reduceRight<Promise<unknown>>(
        (done, close) => done.finally(close),
        Promise.resolve(),
      )
    })
    define((test) => new Installation(plane, kubelet).open(test))
  })
}
