/** Loads the built `startServer` and `startCluster`. Only the build has the console's pages. */

import { createRequire } from 'node:module'
import type * as Embed from '../../src/embed.ts'

export function builtEmbed(): typeof Embed {
  return createRequire(import.meta.url)('../../dist/embed.js') as typeof Embed
}
