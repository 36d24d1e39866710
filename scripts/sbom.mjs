/**
 * Writes bills of materials, because vulnerability scanners cannot see the packages in a bundle.
 */

import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { joinLicenses, packageAt } from './licenses.mjs'
import { ROOT } from './setup.mjs'

/** Writes the SBOM and the licenses of the npm package `name`, whose bundle contains `folders`. */
export function writeInventory(output, name, folders) {
  const components = distinct(folders.map(npmComponent))
  writeFileSync(join(output, 'sbom.cdx.json'), sbomOf({ purlType: 'npm', name }, components))
  writeFileSync(join(output, 'licenses.txt'), joinLicenses(components))
}

export function npmComponent(folder) {
  const found = packageAt(folder)
  return { ...found, purl: `pkg:npm/${found.name.replace('@', '%40')}@${found.version}` }
}

/** npm may install the same version of a package in several folders. */
export function distinct(components) {
  return [...new Map(components.map((component) => [component.purl, component])).values()]
}

/**
 * Returns a CycloneDX 1.6 document. Without a `time`, in seconds, it has no serial number either,
 * so every build of the same sources writes the same bytes.
 */
export function sbomOf({ purlType, name, time }, components) {
  const { version, license } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const purl = `pkg:${purlType}/${name}@${version}`
  const isDated = time !== undefined
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    ...(isDated && { serialNumber: `urn:uuid:${randomUUID()}` }),
    version: 1,
    metadata: {
      ...(isDated && { timestamp: new Date(time * 1000).toISOString() }),
      component: entryOf({ type: 'application', name, version, license, purl }),
    },
    components: components.map(entryOf),
    dependencies: [{ ref: purl, dependsOn: components.map((component) => component.purl) }],
  }
  return `${JSON.stringify(sbom, undefined, 2)}\n`
}

function entryOf({ type = 'library', name, version, license, purl, cpe }) {
  if (typeof license !== 'string') throw new Error(`${name} does not declare its license`)
  const licenses = [license.includes(' ') ? { expression: license } : { license: { id: license } }]
  return { type, 'bom-ref': purl, name, version, licenses, purl, cpe }
}
