/** The shell blocks of the manual. */

import { blockIn } from '../../docs/pages.ts'

export function recipe(heading: string): string {
  return blockIn('docs/deployment.md', heading, 'sh')
}

export function productionStep(heading: string): string {
  return blockIn('docs/production.md', heading, 'sh')
}

/** Upgrades to this checkout's package, whose version may equal the installed one. */
export function upgradeRecipe(): string {
  return `cd /mnt/shared/new\n${recipe('Upgrade').replace('apt install', '$& --reinstall')}`
}
