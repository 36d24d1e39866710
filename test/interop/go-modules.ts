/** Builds Go programs with a release of etcd's client library from the module proxy. */

import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { goCommand } from '../support/programs/go.ts'

export const NEWEST_CLIENT = 'go.etcd.io/etcd/client/v3 v3.7.4'
/** 3.4.13. The tags of 3.4 are not valid module versions, so its users name the commit. */
export const CLIENT_3_4 = 'go.etcd.io/etcd v0.5.0-alpha.5.0.20200910180754-dd1b699fc489'

const ENVIRONMENT = { GO111MODULE: 'on', GOFLAGS: '-mod=mod -buildvcs=false' }

/** The sources use the import paths of 3.4. */
const NEW_PATHS = [
  ['go.etcd.io/etcd/clientv3', 'go.etcd.io/etcd/client/v3'],
  ['go.etcd.io/etcd/pkg/transport', 'go.etcd.io/etcd/client/pkg/v3/transport'],
] as const

/**
 * Turns the sources in `folder` into the module `tutorial`, and downloads and compiles `library`.
 */
export function fetchLibrary(folder: string, library: string, timeoutMs: number): void {
  const [module = ''] = library.split(' ')
  const isOld = library === CLIENT_3_4
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (isOld || !name.endsWith('.go')) continue
    const file = join(folder, name)
    let source = readFileSync(file, 'utf8')
    for (const [old, current] of NEW_PATHS) source = source.replaceAll(old, current)
    writeFileSync(file, source)
  }
  writeFileSync(join(folder, 'go.mod'), `module tutorial\n\ngo 1.17\n\nrequire ${library}\n`)
  goCommand(folder, ['build', isOld ? `${module}/clientv3` : module], ENVIRONMENT, timeoutMs)
}

/**
 * Builds the sources in the subfolder `name` with `module`, given as `path@version`. Returns the
 * program.
 */
export function buildProgram(
  name: string,
  module: string,
  folder: string,
  timeoutMs: number,
): string {
  cpSync(new URL(name, import.meta.url), folder, { recursive: true })
  goCommand(folder, ['mod', 'init', name], ENVIRONMENT, timeoutMs)
  goCommand(folder, ['mod', 'edit', `-require=${module}`], ENVIRONMENT, timeoutMs)
  buildPrograms(folder, timeoutMs)
  return join(folder, 'bin', name)
}

/** Writes the programs to `folder/bin`. */
export function buildPrograms(folder: string, timeoutMs: number): void {
  goCommand(folder, ['build', '-o', 'bin/', './...'], ENVIRONMENT, timeoutMs)
}
