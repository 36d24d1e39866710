/** Lists the third-party software in a release, for its SBOM and its license texts. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { distinct, npmComponent } from '../sbom.mjs'
import { ROOT } from '../setup.mjs'
import { crc32Parts } from './crc32-parts.mjs'
import { readJson } from './tools.mjs'

const LEVEL_SOURCES = join(ROOT, 'node_modules/classic-level/deps')

/** Returns the folders of the packages that `npm install quorate` would add on this machine. */
export function runtimePackages() {
  const { packages } = readJson(join(ROOT, 'package-lock.json'))
  return Object.keys(packages).filter((folder) => {
    const { dev, devOptional } = packages[folder]
    const isUsed = folder !== '' && !dev && !devOptional && !folder.endsWith('-musl')
    return isUsed && existsSync(join(ROOT, folder))
  })
}

export function componentsOf(node) {
  const folders = [...readJson(join(ROOT, 'dist/.packages')), ...runtimePackages()]
  const packages = folders.map((folder) => npmComponent(join(ROOT, folder)))
  return distinct([nodeComponent(node), ...linkedLibraries(), ...crc32Parts(), ...packages])
}

function nodeComponent({ version, license }) {
  return {
    type: 'platform',
    name: 'node',
    version,
    license: 'MIT',
    // This file also has the licenses of V8, OpenSSL and Node's other parts.
    licenseFile: license,
    purl: `pkg:generic/node@${version}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  }
}

/** The native part of classic-level has LevelDB and Snappy linked in. */
function linkedLibraries() {
  const header = readFileSync(join(LEVEL_SOURCES, 'snappy/linux/snappy-stubs-public.h'), 'utf8')
  const snappy = header.match(/(?<=#define SNAPPY_(?:MAJOR|MINOR|PATCHLEVEL) )\d+/g).join('.')
  return [
    ['leveldb', '1.20', 'leveldb/leveldb-1.20/LICENSE'],
    ['snappy', snappy, 'snappy/snappy/COPYING'],
  ].map(([name, version, file]) => ({
    name,
    version,
    license: 'BSD-3-Clause',
    licenseFile: join(LEVEL_SOURCES, file),
    purl: `pkg:github/google/${name}@${version}`,
  }))
}
