/**
 * The software that is linked into the binary of @node-rs/crc32. Its package names none of it, so
 * this list comes from the binary's strings and from `cargo tree` of its crates. A part has a
 * version only if the binary shows one.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../setup.mjs'
import { readJson } from './tools.mjs'

const PACKAGE = join(ROOT, 'node_modules/@node-rs/crc32')
const LISTED_VERSION = '1.10.8'

const RUST = 'The Rust Project Developers'
const FUTURES = ['', '-channel', '-core', '-executor', '-io', '-sink', '-task', '-util']

/** Crates and their copyright holders. Each may be used under the MIT license. */
const CRATES = {
  'addr2line@0.25.1': '2016-2018 The gimli Developers',
  adler2: 'Jonas Schievink, oyvindln',
  bitflags: `2014 ${RUST}`,
  'cfg-if': '2014 Alex Crichton',
  'crc32c@0.6.8': 'Zack Owens',
  crc32fast: '2018 Sam Rijs, Alex Crichton and contributors',
  ctor: 'Matt Mastracci',
  ...Object.fromEntries(
    FUTURES.map((part) => [`futures${part}`, '2016 Alex Crichton, 2017 The Tokio Authors']),
  ),
  'gimli@0.32.3': `2015 ${RUST}`,
  'hashbrown@0.17.1': "2016 Amanieu d'Antras",
  libc: RUST,
  'libmimalloc-sys2': '2019 Octavian Oncescu',
  memchr: '2015 Andrew Gallant',
  'mimalloc-safe': '2019 Octavian Oncescu',
  'miniz_oxide@0.8.9':
    '2010-2014 Rich Geldreich and Tenacious Software LLC, 2013-2014 RAD Game Tools and Valve ' +
    'Software, 2017 Frommi, 2017-2024 oyvindln',
  'napi@3.12.1': 'Nathan Sobo, Yinan Long',
  'napi-sys': 'LongYinan',
  'nohash-hasher': '2018 Parity Technologies (UK) Ltd.',
  object: '2015 The Gimli Developers',
  'pin-project-lite': 'the pin-project-lite authors',
  'rustc-demangle@0.1.27': '2014 Alex Crichton',
  'rustc-hash': RUST,
  slab: '2019 Carl Lerche',
}

/** The same by package URL, with the parts that are no crates. */
const MIT_PARTS = {
  'github/microsoft/mimalloc': '2018-2025 Microsoft Corporation, Daan Leijen',
  'generic/rust-std@1.98.1': RUST,
  ...Object.fromEntries(
    Object.entries(CRATES).map(([crate, holder]) => [`cargo/${crate}`, holder]),
  ),
}

const ISC = `Permission to use, copy, modify, and/or distribute this software for any purpose with or without
fee is hereby granted, provided that the above copyright notice and this permission notice appear
in all copies.

THE SOFTWARE IS PROVIDED "AS IS" AND THE AUTHOR DISCLAIMS ALL WARRANTIES WITH REGARD TO THIS
SOFTWARE INCLUDING ALL IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS. IN NO EVENT SHALL THE
AUTHOR BE LIABLE FOR ANY SPECIAL, DIRECT, INDIRECT, OR CONSEQUENTIAL DAMAGES OR ANY DAMAGES
WHATSOEVER RESULTING FROM LOSS OF USE, DATA OR PROFITS, WHETHER IN AN ACTION OF CONTRACT,
NEGLIGENCE OR OTHER TORTIOUS ACTION, ARISING OUT OF OR IN CONNECTION WITH THE USE OR PERFORMANCE OF
THIS SOFTWARE.`

/** Throws if the installed package is not the one that the list describes. */
export function crc32Parts() {
  const { version } = readJson(join(PACKAGE, 'package.json'))
  if (version !== LISTED_VERSION) {
    throw new Error(`update scripts/release/crc32-parts.mjs for @node-rs/crc32 ${version}`)
  }
  const [mit] = /^Permission.*/ms.exec(readFileSync(join(PACKAGE, 'LICENSE'), 'utf8'))
  return [
    ...Object.entries(MIT_PARTS).map(([path, holder]) => partOf(path, holder, 'MIT', mit)),
    partOf('cargo/libloading', '2015 Simonas Kazlauskas', 'ISC', ISC),
  ]
}

function partOf(path, holder, license, terms) {
  const [name, version] = path.split('/').at(-1).split('@')
  const licenseText = `Copyright (c) ${holder}\n\n${terms}`
  return { name, version, license, licenseText, purl: `pkg:${path}` }
}
