/** Helpers for the scripts that generate reference pages from the tables behind `--help`. */

import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))

/** A flag, or a word with a character that Markdown may interpret, without its punctuation. */
const CODE = /(?<=^|[\s("])(?![("])(?:--\S*?|\S*?[*_/=<>]\S*?)(?=[)"]?[,;:.]?\)?(?:\s|$))/g

export function withCodeSpans(text) {
  return text.replace(CODE, '`$&`')
}

/**
 * Bundles a source file in memory, because Node 20 cannot import TypeScript. The code that it loads
 * on demand is left out.
 */
export async function importSource(path) {
  const { build } = await import('rolldown')
  const onDemand = { name: 'on-demand', resolveDynamicImport: () => false }
  const input = join(ROOT, path)
  const { output } = await build({ input, platform: 'node', write: false, plugins: [onDemand] })
  // `createRequire` needs a file's URL, which a module in memory lacks.
  const code = output[0].code.replaceAll('import.meta.url', JSON.stringify(import.meta.url))
  return import(`data:text/javascript,${encodeURIComponent(code)}`)
}
