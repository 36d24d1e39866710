/**
 * Packs the package and unpacks it into a project that has only its dependencies, as a user's
 * would. The dependencies are links into the checkout, so no registry is needed.
 */

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cleanEnvironment } from '../support/processes/child-process.ts'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

interface Manifest {
  readonly version: string
  readonly bin: { readonly quorate: string }
  readonly dependencies: Readonly<Record<string, string>>
  readonly devDependencies: Readonly<Record<string, string>>
  readonly devDependenciesInBundle: readonly string[]
}

export class Installation {
  readonly project = mkdtempSync(join(tmpdir(), 'quorate-package-'))
  readonly folder = join(this.project, 'node_modules', 'quorate')
  readonly manifest: Manifest
  readonly program: string

  /** The checkout must be built. */
  constructor() {
    const args = ['pack', '--ignore-scripts', '--silent', '--pack-destination', this.project]
    const name = execFileSync('npm', args, { cwd: ROOT, encoding: 'utf8' }).trim()
    const archive = join(this.project, name)
    mkdirSync(this.folder, { recursive: true })
    execFileSync('tar', ['-xzf', archive, '--strip-components=1', '-C', this.folder])
    this.manifest = JSON.parse(readFileSync(join(this.folder, 'package.json'), 'utf8')) as Manifest
    this.program = join(this.folder, this.manifest.bin.quorate)
    for (const dependency of Object.keys(this.manifest.dependencies)) this.link(dependency)
  }

  link(name: string): void {
    const path = join(this.project, 'node_modules', name)
    mkdirSync(dirname(path), { recursive: true })
    symlinkSync(join(ROOT, 'node_modules', name), path)
  }

  /** Runs Node in the project and returns its output. Throws unless it exits with 0. */
  node(...args: string[]): string {
    const options = { cwd: this.project, env: cleanEnvironment(), stdio: 'pipe' } as const
    return execFileSync(process.execPath, args, options).toString()
  }

  remove(): void {
    rmSync(this.project, { recursive: true, force: true })
  }
}
