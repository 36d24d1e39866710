/** The etcd release that the proofs use: its tests, and its programs. */

import { join } from 'node:path'
import { cached, copyModule, go } from './downloads.ts'

export const ETCD_RELEASE = 'v3.7.4'
const ETCD = 'go.etcd.io/etcd'
/** In etcd's repository, these modules are folders next to the tests. */
const SIBLINGS = ['api', 'cache', 'client/pkg', 'client', 'etcdctl', 'etcdutl', 'pkg', 'server']

/** Copies the module of etcd's tests to `folder`, ready to build. */
export function copyEtcdTests(folder: string): void {
  copyModule(`${ETCD}/tests/v3@${ETCD_RELEASE}`, folder)
  const replaced = SIBLINGS.map((name) => `-dropreplace=${ETCD}/${name}/v3`)
  go(folder, 'mod', 'edit', '-toolchain=none', ...replaced)
}

/** Returns a folder with the real `etcd`, `etcdctl` and `etcdutl`. */
export function etcdPrograms(): string {
  return cached(`etcd-${ETCD_RELEASE}`, (folder) => {
    const tests = join(folder, 'tests')
    copyEtcdTests(tests)
    const modules = { etcd: 'server', etcdctl: 'etcdctl', etcdutl: 'etcdutl' }
    for (const [program, module] of Object.entries(modules)) {
      go(tests, 'build', '-ldflags=-s -w', '-o', join(folder, program), `${ETCD}/${module}/v3`)
    }
  })
}
