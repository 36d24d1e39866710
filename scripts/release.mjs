/** `npm run release`: builds everything that a user installs. See docs/development/releasing.md. */

import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { joinLicenses } from './licenses.mjs'
import { inPath } from './programs/search-path.mjs'
import { fillCompileCache } from './release/compile-cache.mjs'
import { componentsOf } from './release/components.mjs'
import { buildDebianPackage } from './release/debian-package.mjs'
import { endOfLifeWarning, inspectNode } from './release/node-runtime.mjs'
import { addShellFiles, copyProgram } from './release/program-folder.mjs'
import { lastCommit, MANIFEST, output, writeArchive } from './release/tools.mjs'
import { sbomOf } from './sbom.mjs'
import { checkNode, ensureBuild, ensurePackages, fail, ROOT, say } from './setup.mjs'

const USAGE = `Usage: npm run release -- [options]

Builds the archive, the Debian package, the npm packages and the Helm chart.

  --node <program>        the Node to ship (default: the one that runs this script)
  --node-license <file>   its license (default: found in its installation)
  --maintainer <text>     "Name <address>" for the Debian package (default: the last commit's author)
  --out <folder>          an empty folder to write to (default: release, which is emptied first)
  --quick                 for tests: no compression, and a smaller compile cache
`
const OPTIONS = {
  node: { type: 'string', default: process.execPath },
  'node-license': { type: 'string' },
  maintainer: { type: 'string' },
  out: { type: 'string' },
  quick: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h' },
}

checkNode()
try {
  const { values } = parseArgs({ options: OPTIONS })
  if (values.help) process.stdout.write(USAGE)
  else await release(values)
} catch (error) {
  fail(error.message)
}

async function release(options) {
  const node = inspectNode(options.node, options['node-license'])
  const out = emptyFolder(options.out)
  ensurePackages(true)
  ensureBuild()
  process.umask(0o022)
  const work = fs.mkdtempSync(join(tmpdir(), 'quorate-release-'))
  try {
    await buildAll(node, work, out, options)
  } finally {
    fs.rmSync(work, { recursive: true, force: true })
  }
  writeChecksums(out)
  for (const name of fs.readdirSync(out)) {
    const megabytes = (fs.statSync(join(out, name)).size / 1e6).toFixed(2)
    console.log(`${megabytes.padStart(7)} MB  ${join(options.out ?? 'release', name)}`)
  }
  const warning = endOfLifeWarning(node.version)
  if (warning !== undefined) say(warning)
}

async function buildAll(node, work, out, { quick, maintainer }) {
  const { version } = MANIFEST
  const name = `quorate-${version}-linux-${node.arch}`
  const folder = join(work, name)
  const commit = lastCommit()
  const packing = { quick, time: commit.time }

  say(`assembling ${name} with Node ${node.version}`)
  const product = { purlType: 'generic', name: MANIFEST.name, time: commit.time }
  const components = componentsOf(node)
  copyProgram(folder, node)
  addShellFiles(folder)
  for (const [file, text] of [
    ['sbom.cdx.json', sbomOf(product, components)],
    ['licenses.txt', joinLicenses(components)],
  ]) {
    fs.writeFileSync(join(folder, file), text)
    fs.writeFileSync(join(out, `${name}.${file}`), text)
  }
  say('running it to fill the compile cache')
  await fillCompileCache(folder, work, quick)

  say('packing the archive, the npm packages and the Helm chart')
  await writeArchive(folder, join(out, `${name}.tar.gz`), packing)
  const packages = ['.', './dist/quorate-client']
  output('npm', ['pack', ...packages, '--ignore-scripts', '--silent', '--pack-destination', out])
  const chart = join(ROOT, 'deploy/helm/quorate')
  await writeArchive(chart, join(out, `quorate-chart-${version}.tgz`), packing)

  if (!inPath('dpkg-deb')) return say('skipping the Debian package: dpkg-deb is not installed')
  say('packing the Debian package')
  const details = { ...packing, node, maintainer: maintainer ?? commit.author }
  buildDebianPackage(folder, join(work, 'debian'), out, details)
}

/** Only the default folder is ours to empty. */
function emptyFolder(given) {
  const folder = given === undefined ? join(ROOT, 'release') : resolve(given)
  if (given === undefined) fs.rmSync(folder, { recursive: true, force: true })
  fs.mkdirSync(folder, { recursive: true })
  if (fs.readdirSync(folder).length > 0) throw new Error(`${given} is not empty`)
  return folder
}

function writeChecksums(folder) {
  const lines = fs.readdirSync(folder).map((name) => {
    const hash = createHash('sha256').update(fs.readFileSync(join(folder, name)))
    return `${hash.digest('hex')}  ${name}\n`
  })
  fs.writeFileSync(join(folder, 'SHA256SUMS'), lines.join(''))
}
