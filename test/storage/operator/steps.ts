/** The things that operators do to a stopped member, and the data that they expect afterwards. */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import fc from 'fast-check'
import { isWithin } from '../../../src/storage/paths.ts'
import { run, type Machine, type Site } from './machine.ts'

/** Restores a snapshot into a new directory, and returns its keys. */
export type Restore = (by: 'quorate' | 'etcd', dataDir: string, walDir?: string) => string[]

export type Step =
  | Relocation
  | { readonly kind: 'alias'; readonly by: 'link' | 'mount' }
  | { readonly kind: 'swap member'; readonly by: 'quorate' | 'etcd' }
  | { readonly kind: 'empty member' }
  | { readonly kind: 'new owner' }
  | { readonly kind: 'change --wal-dir'; readonly to: 'none' | 'inside' | 'outside' | 'member/wal' }

interface Relocation {
  readonly kind: 'cp -a' | 'cp -r' | 'tar' | 'mv'
  /** `along` relocates a separate log folder too. A log inside the data directory always moves. */
  readonly walDir: 'along' | 'unchanged' | 'dropped' | 'new'
  readonly removesOld: boolean
}

/** Only root can mount a folder and change its owner. */
export function steps(isRoot: boolean): fc.Arbitrary<Step> {
  const relocation = fc.record({
    kind: fc.constantFrom('cp -a', 'cp -r', 'tar', 'mv'),
    walDir: fc.constantFrom('along', 'along', 'unchanged', 'dropped', 'new'),
    removesOld: fc.boolean(),
  })
  const others: Step[] = [
    { kind: 'alias', by: 'link' },
    { kind: 'swap member', by: 'quorate' },
    { kind: 'swap member', by: 'etcd' },
    { kind: 'empty member' },
    { kind: 'change --wal-dir', to: 'none' },
    { kind: 'change --wal-dir', to: 'inside' },
    { kind: 'change --wal-dir', to: 'outside' },
    { kind: 'change --wal-dir', to: 'member/wal' },
  ]
  if (isRoot) others.push({ kind: 'alias', by: 'mount' }, { kind: 'new owner' })
  return fc.oneof(relocation, fc.constantFrom(...others))
}

export class Operator {
  readonly #machine: Machine
  readonly #restore: Restore
  /** Whether the next stop is a kill -9. */
  isKilled = false

  constructor(machine: Machine, restore: Restore) {
    this.#machine = machine
    this.#restore = restore
  }

  /** Takes the step, and runs the member once. */
  take(step: Step, site: Site): Promise<Site> {
    switch (step.kind) {
      case 'alias':
        return this.#alias(site, step.by)
      case 'swap member':
        return this.#swap(site, step.by)
      case 'empty member':
        return this.#empty(site)
      case 'new owner':
        return this.#changeOwner(site)
      case 'change --wal-dir':
        return this.#changeFlag(site, step.to)
      case 'cp -a':
      case 'cp -r':
      case 'tar':
      case 'mv':
        return this.#relocate(site, step)
    }
  }

  /** The member may refuse only if the step was ambiguous, and must serve after `remedy`. */
  async #start(site: Site, remedy?: () => void): Promise<Site> {
    const options = { isKilled: this.isKilled }
    this.#machine.handOver()
    const started = remedy && (await this.#machine.tryStart(site, options))
    if (started !== undefined) return started
    remedy?.()
    return this.#machine.start(site, options)
  }

  #relocate(site: Site, { kind, walDir: choice, removesOld }: Relocation): Promise<Site> {
    const machine = this.#machine
    const dataDir = machine.newPath('data')
    transfer(kind, site.dataDir, dataDir)
    const follow = (folder: string | undefined): string | undefined => {
      if (folder === undefined) return undefined
      if (isWithin(site.dataDir, folder)) return join(dataDir, relative(site.dataDir, folder))
      if (choice !== 'along') return folder
      const copy = machine.newPath('wal')
      if (existsSync(folder)) transfer(kind, folder, copy)
      return copy
    }
    const logDir = follow(site.logDir)
    const along = site.logDir === undefined ? follow(site.walDir) : logDir
    const flags = { along, unchanged: site.walDir, dropped: undefined, new: machine.newPath('wal') }
    const walDir = flags[choice]
    const isShared = site.logDir !== undefined && (walDir ?? logDir) === site.logDir
    if (kind !== 'mv') machine.old.push({ ...site, mayRefuse: isShared })
    const moved = { ...site, dataDir, walDir, logDir }
    if (removesOld) this.#removeOld(moved)
    return this.#start(moved, isShared ? () => this.#removeOld(moved) : undefined)
  }

  /** Removes only the members from a directory that holds the current log. */
  #removeOld({ walDir }: Site): void {
    for (const { dataDir } of this.#machine.old.splice(0)) {
      const holdsLog = walDir !== undefined && isWithin(dataDir, walDir)
      for (const name of holdsLog ? ['member', 'quorate'] : ['']) remove(join(dataDir, name))
    }
  }

  async #alias(site: Site, by: 'link' | 'mount'): Promise<Site> {
    const dataDir = this.#machine.newPath('alias')
    const isInside = site.walDir !== undefined && isWithin(site.dataDir, site.walDir)
    const walDir = isInside ? join(dataDir, relative(site.dataDir, site.walDir)) : site.walDir
    if (by === 'link') symlinkSync(site.dataDir, dataDir)
    else {
      mkdirSync(dataDir)
      run('mount', '--bind', site.dataDir, dataDir)
    }
    try {
      const options = { isKilled: this.isKilled, behind: site.dataDir }
      const { keys, logDir } = await this.#machine.start({ ...site, dataDir, walDir }, options)
      return { ...site, keys, logDir: logDir?.replace(dataDir, site.dataDir) }
    } finally {
      if (by === 'mount') run('umount', '--lazy', dataDir)
      remove(dataDir)
    }
  }

  #swap(site: Site, by: 'quorate' | 'etcd'): Promise<Site> {
    const restored = this.#machine.newPath('restored')
    const keys = this.#restore(by, restored)
    renameSync(join(site.dataDir, 'member'), this.#machine.newPath('member.old'))
    renameSync(join(restored, 'member'), join(site.dataDir, 'member'))
    return this.#startReplaced(site, keys)
  }

  #empty(site: Site): Promise<Site> {
    const member = join(site.dataDir, 'member')
    for (const name of readdirSync(member)) remove(join(member, name))
    return this.#startReplaced(site, [])
  }

  #startReplaced({ dataDir, walDir }: Site, keys: readonly string[]): Promise<Site> {
    const takenOver = join(dataDir, 'quorate')
    const remedy = existsSync(takenOver) ? () => remove(takenOver) : undefined
    return this.#start({ dataDir, walDir, keys }, remedy)
  }

  async #changeOwner(site: Site): Promise<Site> {
    const machine = this.#machine
    machine.runsAsNobody = true
    return (await machine.tryStart(site)) ?? this.#start(site)
  }

  #changeFlag(site: Site, to: 'none' | 'inside' | 'outside' | 'member/wal'): Promise<Site> {
    const outside = this.#machine.newPath('wal')
    const inside = join(site.dataDir, relative(this.#machine.folder, outside))
    const flags = { none: undefined, inside, outside, 'member/wal': join(site.dataDir, to) }
    return this.#start({ ...site, walDir: flags[to] })
  }
}

function transfer(kind: Relocation['kind'], from: string, to: string): void {
  if (kind === 'mv') renameSync(from, to)
  else if (kind !== 'tar') run('cp', kind.slice(3), from, to)
  else {
    mkdirSync(to)
    run('tar', '--sparse', '-cf', `${to}.tar`, '-C', from, '.')
    run('tar', '-xf', `${to}.tar`, '-C', to)
    remove(`${to}.tar`)
  }
}

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true })
}
