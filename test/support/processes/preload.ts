/** Runs a script in every thread of a member, before the server's own code. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterOptions } from './cluster.ts'
import type { TestBed } from './test-bed.ts'

export function preloading(bed: TestBed, script: string): Pick<ClusterOptions, 'commandOf'> {
  const path = join(bed.temporaryDirectory(), 'preload.cjs')
  writeFileSync(path, script)
  return { commandOf: (_name, command) => ['env', `NODE_OPTIONS=--require ${path}`, ...command] }
}
