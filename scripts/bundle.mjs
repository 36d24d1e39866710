/**
 * Makes dist from src: a few files that hold the program with the packages it uses, so that a start
 * reads ten files and not three hundred, and runs the very versions that the tests ran.
 *
 *     dist/server/index.js     the program; the others in the folder are loaded as they are needed
 *     dist/server/console/     the pages for the browser
 *     dist/embed.js            what `import … from 'quorate'` gives, with its types beside it
 *     dist/vitest.js           the same for 'quorate/vitest'
 *     dist/licenses.txt        of the packages in there
 *
 * A file of src whose name ends in -worker.ts is the program of a thread. Like all that was split
 * off it stands in dist/server, so `new URL('./x-worker.js', import.meta.url)` finds it.
 */

import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { rolldown } from 'rolldown'
import { bundleConsole } from './console.mjs'
import { ROOT } from './setup.mjs'
import { writeTypes } from './types.mjs'

const OUTPUT = join(ROOT, 'dist')
/** The id of an empty module. */
const NOTHING = '\0nothing'
const UNUSED = {
  // Nobody pushes metrics, which takes node:https, or links them to traces.
  'prom-client': /\/pushgateway$|^@opentelemetry\/api$/,
  // The log is written by the thread that speaks.
  pino: /\/transport$/,
}

const [output, page, isTyped] = await Promise.all([bundle(), bundleConsole(), compile()])
writeLicenses([...output, ...page])
writeFileSync(join(OUTPUT, 'package.json'), '{ "type": "commonjs" }\n')
if (!isTyped) process.exitCode = 1
else writeTypes()
// vitest takes the default export of a CommonJS module for the set-up.
const reexport = "export { setup, teardown } from '../vitest.js'\n"
if (isTyped) writeFileSync(join(OUTPUT, 'esm', 'vitest.js'), reexport)

async function bundle() {
  const program = await rolldown({
    cwd: ROOT,
    input: {
      'server/index': 'src/main/index.ts',
      embed: 'src/embed.ts',
      vitest: 'src/vitest.ts',
      ...workers(),
    },
    platform: 'node',
    external: ['yaml', '@node-rs/crc32'],
    // Its entry for Node looks for native code that is no part of the bundle, at every start.
    resolve: { alias: { msgpackr: join(ROOT, 'node_modules', 'msgpackr', 'index.js') } },
    plugins: [
      { name: 'native-code', resolveId: nativeCode },
      { name: 'unused-code', resolveId: unusedCode, load: nothing },
    ],
  })
  const { output } = await program.write({
    dir: OUTPUT,
    format: 'cjs',
    sourcemap: true,
    // Node keeps the source in memory.
    comments: { jsdoc: false, annotation: false },
    entryFileNames: '[name].js',
    chunkFileNames: 'server/[name].js',
  })
  await program.close()
  for (const { type, fileName, code } of output) {
    if (type === 'chunk') writeFileSync(join(OUTPUT, fileName), oneByteCode(code))
  }
  return output
}

/** Only the native part of classic-level stays a package: its JavaScript is as many files again. */
function nativeCode(source, importer) {
  return source === './binding' && /\/classic-level\/[^/]+$/.test(importer ?? '')
    ? { id: 'classic-level/binding.js', external: true }
    : null
}

/** What packages would load into every server without need. */
function unusedCode(source, importer) {
  const [, name] = /\/node_modules\/([^/]+)\//.exec(importer ?? '') ?? []
  return UNUSED[name]?.test(source) ? NOTHING : null
}

function nothing(id) {
  return id === NOTHING ? 'export {}' : null
}

/** For the sake of one dash in a text all of a file would take two bytes a character in memory. */
function oneByteCode(code) {
  return code.replace(
    /[^\0-\xff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

function workers() {
  const files = readdirSync(join(ROOT, 'src'), { recursive: true })
  const found = files.filter((file) => file.endsWith('-worker.ts'))
  return Object.fromEntries(
    found.map((file) => [`server/${basename(file, '.ts')}`, join('src', file)]),
  )
}

/** Checks the types and writes the declarations. Resolves to whether there was nothing wrong. */
function compile() {
  const compiler = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')
  const words = [compiler, '-p', 'tsconfig.build.json']
  const child = spawn(process.execPath, words, { cwd: ROOT, stdio: 'inherit' })
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('exit', (code) => resolve(code === 0))
  })
}

/** The licences ask that their text goes where the code goes. */
function writeLicenses(output) {
  const modules = output.flatMap((file) => file.moduleIds ?? [])
  const folders = modules.flatMap((id) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? [])
  const texts = [...new Set(folders)]
    .sort((a, b) => (a < b ? -1 : 1))
    .map((folder) => {
      const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
      const file = readdirSync(folder).find((entry) => /^licen[cs]e/i.test(entry))
      if (file === undefined) throw new Error(`${name} is bundled and has no licence file`)
      return `${name} ${version}\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`
    })
  writeFileSync(join(OUTPUT, 'licenses.txt'), texts.join(`\n${'-'.repeat(80)}\n\n`))
}
