/**
 * The compiled code of the program, kept from one start to the next: to compile a megabyte of
 * JavaScript takes a third of a start. It lies beside the program, where only those can write who
 * could change the program too; where nobody can, each start compiles.
 *
 * Node's own cache (module.enableCompileCache, from version 22 on) keeps a module as it was loaded,
 * without the functions that were compiled when they were called: that saves a third of this.
 */

import { createHash } from 'node:crypto'
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import Module, { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'

/** By then the start is over, and what it called is compiled. */
const SAVE_AFTER_MS = 2000
/** By then the first clients have called, and what serves them is compiled, too. */
const SAVE_AGAIN_AFTER_MS = 20_000
/** What clients call adds a sixth to the code. A server without any is to keep its code when it has some. */
const LEAST_GROWTH = 1.05
const DIGEST_BYTES = 20
/** The digest, and whether clients had called. V8 copies code that is not aligned. */
const HEADER_BYTES = 24
/** Enough for each file of the program. */
const ROOM_BYTES = 1024 * 1024

interface LoadedScript {
  readonly name: string
  readonly script: Script
  /** Of the code that is kept. */
  bytes: number
  /** Whether that code has what clients call. */
  readonly hasCalls: boolean
}

interface KeptCode {
  readonly code: Buffer
  readonly hasCalls: boolean
}

/** Loads the compiled module at `url` with what an earlier start has kept, and keeps it if none has. */
export function loadCompiled(url: URL): void {
  const path = fileURLToPath(url)
  // Node maps the stacks of what it has loaded itself alone.
  if (!existsSync(path) || process.execArgv.includes('--enable-source-maps')) return
  new Loader(join(dirname(path), '.cache')).load(path)
}

class Loader {
  readonly #folder: string
  /**
   * The files are read into the same memory, which goes when the start is over: a buffer for each leaves
   * holes of 3 MB among what stays, and the process never gives them back.
   */
  #room: WeakRef<Buffer> | undefined
  readonly #scripts: LoadedScript[] = []
  /** There is code without what clients call. */
  #savesAgain = false

  /** `folder` is where the compiled code is kept. */
  constructor(folder: string) {
    this.#folder = folder
  }

  load(path: string): void {
    const text = this.#read(path)
    const source = text.toString()
    // V8 compares no more than the length of a source.
    const name = digest(text, process.version, process.arch).toString('hex')
    const kept = this.#kept(name)
    const script = new Script(Module.wrap(source), {
      filename: path,
      ...(kept === undefined ? {} : { cachedData: kept.code }),
    })
    const isKept = kept !== undefined && script.cachedDataRejected !== true
    const hasCalls = isKept && kept.hasCalls
    const loaded = { name, script, bytes: isKept ? kept.code.length : 0, hasCalls }
    this.#scripts.push(loaded)
    const require = this.#requireFrom(path)
    const module = new Module(path)
    module.filename = path
    require.cache[path] = module
    const run = script.runInThisContext() as (...words: unknown[]) => void
    run.call(module.exports, module.exports, require, module, path, dirname(path))
    module.loaded = true
    if (!isKept) setTimeout(() => this.#save(loaded), SAVE_AFTER_MS).unref()
    if (hasCalls || this.#savesAgain) return
    this.#savesAgain = true
    setTimeout(() => this.#saveAgain(), SAVE_AGAIN_AFTER_MS).unref()
  }

  #save(loaded: LoadedScript): void {
    const code = loaded.script.createCachedData()
    loaded.bytes = code.length
    this.#keep(loaded.name, { code, hasCalls: false })
  }

  #saveAgain(): void {
    const scripts = this.#scripts.filter(({ hasCalls }) => !hasCalls)
    const codes = scripts.map(({ script }) => script.createCachedData())
    const isFirst = scripts.length === this.#scripts.length
    if (isFirst && sizeOf(codes, 'length') < LEAST_GROWTH * sizeOf(scripts, 'bytes')) return
    scripts.forEach(({ name }, i) => {
      const code = codes[i]
      if (code !== undefined) this.#keep(name, { code, hasCalls: true })
    })
  }

  /** Node's own, but that the files beside the program come the same way as the program. */
  #requireFrom(path: string): NodeJS.Require {
    const require = createRequire(path)
    const withKeptCode = (id: string): unknown => {
      const file = id.startsWith('./') ? join(dirname(path), id) : ''
      if (file.endsWith('.js') && require.cache[file] === undefined) this.load(file)
      return require(id)
    }
    return Object.assign(withKeptCode, require)
  }

  /** Undefined when there is none, or a crash has damaged it: V8 would run it all the same. */
  #kept(name: string): KeptCode | undefined {
    try {
      const bytes = this.#read(join(this.#folder, name))
      const isWhole = digest(bytes.subarray(DIGEST_BYTES)).equals(bytes.subarray(0, DIGEST_BYTES))
      if (!isWhole) return undefined
      return { code: bytes.subarray(HEADER_BYTES), hasCalls: bytes[DIGEST_BYTES] === 1 }
    } catch {
      return undefined
    }
  }

  #keep(name: string, { code, hasCalls }: KeptCode): void {
    const unfinished = join(this.#folder, `${name}.${process.pid}`)
    const flags = Buffer.alloc(HEADER_BYTES - DIGEST_BYTES, hasCalls ? 1 : 0)
    try {
      mkdirSync(this.#folder, { recursive: true })
      writeFileSync(unfinished, Buffer.concat([digest(flags, code), flags, code]))
      renameSync(unfinished, join(this.#folder, name))
    } catch {
      // The next start compiles as this one did.
    }
  }

  /** What the file holds, until the next one is read. */
  #read(path: string): Buffer {
    const file = openSync(path, 'r')
    try {
      const { size } = fstatSync(file)
      const room = this.#roomFor(size)
      return room.subarray(0, readSync(file, room, 0, size, 0))
    } finally {
      closeSync(file)
    }
  }

  #roomFor(bytes: number): Buffer {
    const known = this.#room?.deref()
    if (known !== undefined && known.length >= bytes) return known
    const room = Buffer.allocUnsafeSlow(Math.max(bytes, ROOM_BYTES))
    this.#room = new WeakRef(room)
    return room
  }
}

function sizeOf<Key extends string>(
  all: readonly Readonly<Record<Key, number>>[],
  key: Key,
): number {
  return all.reduce((sum, one) => sum + one[key], 0)
}

/** Of all parts as one: to join them would take a second copy of the program. */
function digest(...parts: readonly (string | Buffer)[]): Buffer {
  const hash = createHash('sha1')
  for (const part of parts) hash.update(part)
  return hash.digest()
}
