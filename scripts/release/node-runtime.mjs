/** Checks that a Node can be shipped, and finds its license. */

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { output } from './tools.mjs'

const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' }
/** The C and C++ runtime of a glibc system. The builds from nodejs.org need nothing else. */
const SYSTEM_LIBRARY =
  /^(linux-vdso|ld-linux[\w-]*|lib(c|m|dl|rt|pthread|gcc_s|atomic|stdc\+\+))\.so/
/** Relative to the folder above bin: the archive from nodejs.org, then distribution packages. */
const LICENSE_FILES = ['LICENSE', 'share/doc/nodejs/LICENSE', 'share/doc/node/LICENSE']
/** The last day of security fixes by major version, from Node's release schedule. */
const END_OF_LIFE = {
  20: '2026-04-30',
  21: '2024-06-01',
  22: '2027-04-30',
  23: '2025-06-01',
  24: '2028-04-30',
  25: '2026-06-01',
  26: '2029-04-30',
}
const PROBE = `JSON.stringify({
  path: process.execPath,
  version: process.versions.node,
  platform: process.platform,
  cpu: process.arch,
  libraries: process.report.getReport().sharedObjects,
})`

/** `program` may be a version manager's shim: the result names the binary behind it. */
export function inspectNode(program, licenseFile) {
  const { path, version, platform, cpu, libraries: paths } = probe(program)
  const arch = ARCHITECTURES[cpu]
  if (platform !== 'linux' || arch === undefined) {
    throw new Error(`releases are built on Linux for x64 or arm64, and this is ${platform} ${cpu}`)
  }
  const libraries = paths.map((library) => basename(library))
  const foreign = libraries.filter((name) => !SYSTEM_LIBRARY.test(name))
  if (foreign.length > 0) {
    throw new Error(
      `${path} needs ${foreign.join(', ')}, which other machines may lack; ` +
        'name a self-contained Node with --node, such as a build from nodejs.org',
    )
  }
  const license =
    licenseFile ?? LICENSE_FILES.map((file) => join(dirname(path), '..', file)).find(existsSync)
  if (license === undefined || !existsSync(license)) {
    throw new Error(`cannot find the license of ${path}; name its file with --node-license`)
  }
  return { path, version, cpu, arch, libraries, license }
}

/** Returns a warning if this version of Node no longer gets security fixes on the day `now`. */
export function endOfLifeWarning(version, now = new Date()) {
  const end = END_OF_LIFE[Number.parseInt(version)]
  if (end === undefined || now.toISOString().slice(0, 10) <= end) return undefined
  return (
    `warning: this release ships Node ${version}, which has had no security fixes since ${end}; ` +
    'name a newer one with --node'
  )
}

function probe(program) {
  const text = output(program, ['-p', PROBE])
  try {
    return JSON.parse(text)
  } catch {
    throw new Error(`${program} is not Node`)
  }
}
