/**
 * Plants exceptions in a real member. A preloaded script edits the bundle as it is loaded, so that
 * each chosen method throws once after the test has armed it. The product has no hook for this.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LAUNCHER_SETTINGS } from './launcher-settings.ts'
import type { TestBed } from './test-bed.ts'

const SCRIPT = String.raw`
const fs = require('node:fs')
const Module = require('node:module')
// With this flag, the member loads its files through Node, and leaves its code cache alone.
process.execArgv.push('--enable-source-maps')
globalThis.planted = (place) => {
  const file = __dirname + '/' + place
  if (!fs.existsSync(file)) return
  fs.unlinkSync(file)
  throw new TypeError('planted in ' + place)
}
const compile = Module.prototype._compile
Module.prototype._compile = function (source, ...rest) {
  for (const place of PLACES) {
    const [owner, method] = place.split('.')
    const start = new RegExp('^var ' + owner + ' = class\\b[^]*?^\\t' + method + '\\(.*\\{$', 'm')
    source = source.replace(start, (text) => text + 'planted("' + place + '");')
  }
  return compile.call(this, source, ...rest)
}`

export class PlantedErrors {
  /** The variables for the member. */
  readonly env: Readonly<Record<string, string>>
  readonly #folder: string

  /** A place is a class and one of its methods, such as `Stream.respond`. */
  constructor(bed: TestBed, places: readonly string[]) {
    this.#folder = bed.temporaryDirectory()
    const path = join(this.#folder, 'preload.cjs')
    writeFileSync(path, `const PLACES = ${JSON.stringify([...new Set(places)])}${SCRIPT}`)
    const options = `${LAUNCHER_SETTINGS.NODE_OPTIONS} --require ${path}`
    this.env = { ...LAUNCHER_SETTINGS, NODE_OPTIONS: options }
  }

  /** Makes the next call of the method throw a TypeError. */
  arm(place: string): void {
    writeFileSync(join(this.#folder, place), '')
  }
}
