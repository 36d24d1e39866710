/** Rearranges the archive's folder into a Debian package, with the files of deploy/debian. */

import { createHash } from 'node:crypto'
import { chmodSync, lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { ROOT } from '../setup.mjs'
import { copy, write } from './program-folder.mjs'
import { MANIFEST, output } from './tools.mjs'

/** A change to this file makes dpkg stop and ask every user who has edited it. */
const SECRETS = 'etc/quorate/recovery.env'
const DOCS = 'usr/share/doc/quorate'
const SCRIPTS = ['postinst', 'prerm', 'postrm']
/** Debian sorts a pre-release before its release only with a tilde. */
const VERSION = MANIFEST.version.replaceAll('-', '~')

const FROM_ARCHIVE = {
  bin: 'usr/lib/quorate/bin',
  lib: 'usr/lib/quorate/lib',
  docs: `${DOCS}/docs`,
  deploy: `${DOCS}/examples`,
  'sbom.cdx.json': `${DOCS}/sbom.cdx.json`,
  'licenses.txt': `${DOCS}/licenses.txt`,
  'deploy/systemd/quorate.service': 'usr/lib/systemd/system/quorate.service',
  'deploy/systemd/quorate.sysusers': 'usr/lib/sysusers.d/quorate.conf',
  'share/bash-completion': 'usr/share/bash-completion',
  'share/zsh/site-functions': 'usr/share/zsh/vendor-completions',
  'share/fish': 'usr/share/fish',
}
const COMPRESSED = {
  'share/man/man1/quorate.1': 'usr/share/man/man1/quorate.1.gz',
  'CHANGELOG.md': `${DOCS}/NEWS.gz`,
}
const FROM_DEPLOY = {
  'quorate.env': 'usr/share/quorate/quorate.env',
  'recovery.env': SECRETS,
  copyright: `${DOCS}/copyright`,
  'lintian-overrides': 'usr/share/lintian/overrides/quorate',
  ...Object.fromEntries(SCRIPTS.map((name) => [name, `DEBIAN/${name}`])),
}

/** Stages the package in `root` and writes it to the folder `out`. */
export function buildDebianPackage(folder, root, out, { node, maintainer, time, quick }) {
  const writeCompressed = (path, text) => write(join(root, path), gzipSync(text, { level: 9 }))
  for (const [from, to] of Object.entries(FROM_ARCHIVE)) copy(join(folder, from), join(root, to))
  for (const [from, to] of Object.entries(FROM_DEPLOY)) {
    copy(join(ROOT, 'deploy/debian', from), join(root, to))
  }
  for (const [from, to] of Object.entries(COMPRESSED)) {
    writeCompressed(to, readFileSync(join(folder, from)))
  }
  writeCompressed(`${DOCS}/changelog.gz`, changelogOf(maintainer, time))
  const files = normalizeModes(root).filter((path) => !path.startsWith('DEBIAN/'))
  chmodSync(join(root, SECRETS), 0o600)
  mkdirSync(join(root, 'usr/bin'))
  symlinkSync('../lib/quorate/bin/quorate', join(root, 'usr/bin/quorate'))

  const contents = new Map(files.map((path) => [path, readFileSync(join(root, path))]))
  write(join(root, 'DEBIAN/conffiles'), `/${SECRETS}\n`)
  write(join(root, 'DEBIAN/md5sums'), checksumsOf(contents))
  write(join(root, 'DEBIAN/control'), controlOf(contents, node, maintainer))
  const args = ['--root-owner-group', quick ? '-Znone' : '-Zxz', '--build', root, out]
  output('dpkg-deb', args, { env: { SOURCE_DATE_EPOCH: String(time) } })
}

/** Copies carry the checkout's modes. Returns the paths of all files. */
function normalizeModes(root) {
  const isProgram = /^DEBIAN\/|\/(bin\/quorate|lib\/node)$/
  const files = []
  for (const path of readdirSync(root, { recursive: true })) {
    const isFile = lstatSync(join(root, path)).isFile()
    chmodSync(join(root, path), isFile && !isProgram.test(path) ? 0o644 : 0o755)
    if (isFile) files.push(path)
  }
  return files
}

function checksumsOf(contents) {
  return [...contents]
    .filter(([path]) => !path.startsWith('etc/'))
    .map(([path, bytes]) => `${createHash('md5').update(bytes).digest('hex')}  ${path}\n`)
    .join('')
}

function controlOf(contents, node, maintainer) {
  const kibibytes = [...contents.values()].map(({ length }) => Math.ceil(length / 1024))
  const depends = [`libc6 (>= 2.${glibcMinorOf(contents)})`, 'libgcc-s1', 'libstdc++6']
  if (node.libraries.some((name) => name.startsWith('libatomic'))) depends.push('libatomic1')
  return `Package: quorate
Version: ${VERSION}
Architecture: ${node.arch}
Maintainer: ${maintainer}
Installed-Size: ${kibibytes.reduce((sum, size) => sum + size)}
Depends: ${depends.join(', ')}
Section: database
Priority: optional
Description: etcd v3-compatible, Raft-replicated key-value server
 Quorate stores configuration, locks and elections for distributed systems.
 Unchanged etcd clients work with it.
 .
 This package has the server, its command-line client, a systemd unit and its
 own copy of Node.js.
`
}

/** Finds the newest glibc symbol version that a binary of the package refers to. */
function glibcMinorOf(contents) {
  const binaries = [...contents].filter(([path]) => /[/.]node$/.test(path))
  const minors = binaries.flatMap(
    ([, bytes]) => bytes.toString('latin1').match(/(?<=\0GLIBC_2\.)\d+/g) ?? [],
  )
  return Math.max(...minors.map(Number))
}

function changelogOf(maintainer, time) {
  const date = new Date(time * 1000).toUTCString().replace('GMT', '+0000')
  return `quorate (${VERSION}) unstable; urgency=medium

  * Release ${MANIFEST.version}. NEWS.gz lists the changes.

 -- ${maintainer}  ${date}
`
}
