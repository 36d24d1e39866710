/** Builds the Debian packages of this checkout and of earlier releases. */

import { join } from 'node:path'
import { ROOT } from '../../docs/pages.ts'
import { builtRelease, RELEASES, type ReleaseName } from '../../support/programs/releases.ts'
import { PACKED_NODE } from '../packed-node.ts'
import { cachedFolder, runBuild } from '../../support/programs/cached-folder.ts'

function releaseCommand(checkout: string): string[] {
  return [PACKED_NODE.path, join(checkout, 'scripts/release.mjs'), '--quick', '--out']
}

export function buildPackage(folder: string): Promise<void> {
  return runBuild([...releaseCommand(ROOT), folder])
}

/** Returns the folder with the release's package. */
export function oldPackage(name: ReleaseName): Promise<string> {
  const key = `package-${RELEASES[name].commit.slice(0, 8)}-node-${PACKED_NODE.version}`
  return cachedFolder(key, () => releaseCommand(builtRelease(name)))
}
