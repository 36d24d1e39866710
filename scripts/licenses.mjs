/** Collects license texts, which have to ship with the code that they cover. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** A package of native code, such as crc32-linux-x64-gnu, is covered by its parent's license. */
const PLATFORM_SUFFIX = /-linux-\w+-gnu$/
const KOFFI_PART = /@koromix\/koffi-[\w-]+$/
/** These packages ship without the license file of the repository that they share with the core. */
const AWS_SDK_PART = /@aws-sdk\/(credential-provider-(http|login)|nested-clients)$/

/** Describes the package that is installed in `folder`. */
export function packageAt(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const parent = folder
    .replace(PLATFORM_SUFFIX, '')
    .replace(KOFFI_PART, 'koffi')
    .replace(AWS_SDK_PART, '@aws-sdk/core')
  const file = readdirSync(parent).find((entry) => /^licen[cs]e/i.test(entry))
  if (file === undefined) throw new Error(`${name} is bundled and has no license file`)
  return { name, version, license, licenseFile: join(parent, file) }
}

export function joinLicenses(packages) {
  const texts = packages.map(({ name, version = '', licenseFile, licenseText }) => {
    const text = licenseText ?? readFileSync(licenseFile, 'utf8')
    return `${`${name} ${version}`.trim()}\n\n${text.trim()}\n`
  })
  return texts.join(`\n${'-'.repeat(80)}\n\n`)
}
