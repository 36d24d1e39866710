/** Other projects' sources, and programs built from them. None of it is part of this repository. */

import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CACHE } from '../support/programs/cache.ts'
import { goCommand } from '../support/programs/go.ts'

const GO = { GO111MODULE: 'on', GOFLAGS: '-mod=mod -buildvcs=false' }
const BUILD_LIMIT_MS = 2 * 60 * 60_000

export function go(folder: string, ...words: string[]): string {
  return goCommand(folder, words, GO, BUILD_LIMIT_MS)
}

/** Returns a cached folder, which `fill` fills on first use. Put the version in the name. */
export function cached(name: string, fill: (folder: string) => void): string {
  const folder = join(CACHE, 'prove', name)
  const marker = join(folder, '.complete')
  if (existsSync(marker)) return folder
  console.log(`  preparing ${name}; later runs reuse it`)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  fill(folder)
  writeFileSync(marker, '')
  return folder
}

/** Downloads a Go module, given as `path@version`, into a writable folder. */
export function copyModule(module: string, folder: string): void {
  mkdirSync(folder, { recursive: true })
  const found = go(folder, 'mod', 'download', '-json', module)
  const { Dir: source } = JSON.parse(found) as { readonly Dir: string }
  cpSync(source, folder, { recursive: true })
  // Go keeps its downloads read-only.
  execFileSync('chmod', ['-R', 'u+w', folder])
}
