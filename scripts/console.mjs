/**
 * Makes dist/server/console, the pages for the browser, from src/console/page: one script, with the
 * packages it uses, and the files that are served as they are.
 */

import { copyFileSync, mkdirSync, readdirSync } from 'node:fs'
import { extname, join } from 'node:path'
import { rolldown } from 'rolldown'
import { ROOT } from './setup.mjs'

const SOURCE = join(ROOT, 'src', 'console', 'page')
const OUTPUT = join(ROOT, 'dist', 'server', 'console')
const SERVED = ['.css', '.html', '.svg']

/** Resolves to what rolldown made, for the licences of the packages in it. */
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
