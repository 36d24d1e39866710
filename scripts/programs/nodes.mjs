/** The official builds of Node that CI runs on. npm carries them; conda-forge's builds differ. */

import { readFileSync } from 'node:fs'

/** The release workflow reads the same file. */
export const SHIPPED_NODE = nodeOf(
  readFileSync(new URL('../node-version', import.meta.url), 'utf8').trim(),
)
export const OLDEST_NODE = nodeOf('20.19.0')
/** The active LTS line. */
export const NEWEST_NODE = nodeOf('26.15.1')

function nodeOf(version) {
  const system = `${process.platform}-${process.arch}`
  const name = system === 'darwin-arm64' ? `node-bin-${system}` : `node-${system}`
  return { from: 'npm', name: `${name}@${version}`, version, programs: ['node'], isPinned: true }
}
