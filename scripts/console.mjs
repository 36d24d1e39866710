/** Builds dist/server/console from src/console/page: one bundled script, and the static files. */

import { copyFileSync, mkdirSync, readdirSync } from 'node:fs'
import { extname, join } from 'node:path'
import { rolldown } from 'rolldown'
import { ROOT } from './setup.mjs'

const SOURCE = join(ROOT, 'src', 'console', 'page')
const OUTPUT = join(ROOT, 'dist', 'server', 'console')
const SERVED = ['.css', '.html', '.svg']

/** Resolves to rolldown's output, from which the licences are collected. */
export async function bundleConsole() {
  mkdirSync(OUTPUT, { recursive: true })
  for (const name of readdirSync(SOURCE)) {
    if (SERVED.includes(extname(name))) copyFileSync(join(SOURCE, name), join(OUTPUT, name))
  }
  const page = await rolldown({
    input: join(SOURCE, 'main.tsx'),
    platform: 'browser',
    tsconfig: join(SOURCE, 'tsconfig.json'),
  })
  const { output } = await page.write({ dir: OUTPUT, format: 'esm', minify: true })
  await page.close()
  return output
}
