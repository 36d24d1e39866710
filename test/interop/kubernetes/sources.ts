/**
 * Kubernetes's sources, from the module k8s.io/kubernetes. Its parts are published as separate
 * modules with matching versions.
 */

import { join } from 'node:path'
import { goCommand } from '../../support/programs/go.ts'

export const VERSION = '1.37.3'
export const MODULE = 'k8s.io/kubernetes'
const GO = { GO111MODULE: 'on', GOFLAGS: '-mod=mod -buildvcs=false' }
const BUILD_LIMIT_MS = 60 * 60_000

interface GoModule {
  readonly Replace?: readonly { readonly Old: { readonly Path: string } }[]
}

function go(folder: string, ...words: string[]): string {
  return goCommand(folder, words, GO, BUILD_LIMIT_MS)
}

/** Returns the read-only folder with Kubernetes' sources, and downloads them if necessary. */
export function kubernetesSources(): string {
  const found = go('.', 'mod', 'download', '-json', `${MODULE}@v${VERSION}`)
  return (JSON.parse(found) as { readonly Dir: string }).Dir
}

/** Turns an empty folder into a Go module in which any package of Kubernetes can be built. */
export function initKubernetesModule(folder: string): void {
  go(folder, 'mod', 'init', 'quorate.test/kubernetes')
  const file = join(kubernetesSources(), 'go.mod')
  const { Replace: parts = [] } = JSON.parse(go(folder, 'mod', 'edit', '-json', file)) as GoModule
  const published = parts.map(
    ({ Old: { Path: path } }) => `-replace=${path}=${path}@v0${VERSION.slice(1)}`,
  )
  go(folder, 'mod', 'edit', ...published)
  go(folder, 'get', `${MODULE}@v${VERSION}`)
}
