import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { loadCompiled } from '../../../src/main/runtime/compiled-code.ts'

const LARGE = 'x'.repeat(2 ** 21)

let folder: string
let exitListeners: ((code: number) => void)[]
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-code-'))
  const files = {
    'package.json': '{ "type": "commonjs" }',
    'first.js': `exports.name = () => 'first, ' + require('./second.js').name()`,
    'second.js': `exports.name = () => 'second, ' + require('./third.js').length`,
    'third.js': `exports.length = '${LARGE}'.length`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  vi.useFakeTimers()
  exitListeners = []
  vi.spyOn(process, 'once').mockImplementation((_event, listener) => {
    exitListeners.push(listener)
    return process
  })
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

/** Simulates a process that starts, is used, and exits. */
function start(use: (require: NodeJS.Require) => void = () => undefined): unknown {
  const path = join(folder, 'first.js')
  const require = createRequire(path)
  for (const name of ['first', 'second', 'third']) delete require.cache[join(folder, `${name}.js`)]
  loadCompiled(pathToFileURL(path))
  const { name } = require(path) as { name: () => string }
  const said = name()
  vi.advanceTimersByTime(10_000)
  use(require)
  vi.runAllTimers()
  for (const onExit of exitListeners.splice(0)) onExit(0)
  return said
}

const kept = (): string[] =>
  readdirSync(join(folder, '.cache')).map((it) => join(folder, '.cache', it))

test('a program behaves the same from source and from the code cache', () => {
  const said = `first, second, ${LARGE.length}`
  expect(start()).toBe(said)
  expect(kept()).toHaveLength(3)
  expect(start()).toBe(said)
})

test("the first command adds to a server's entry, without waiting for a timer", () => {
  const files = (): number[] => kept().map((path) => statSync(path).ino)
  const runCommand = (): void => {
    loadCompiled(pathToFileURL(join(folder, 'third.js')))?.saveAfterCommand()
  }
  start()
  const ofServer = files()
  runCommand()
  const ofCommand = files()
  expect(ofCommand).not.toEqual(ofServer)
  runCommand()
  expect(files()).toEqual(ofCommand)
})

test('a program runs where its cache cannot be written', () => {
  writeFileSync(join(folder, '.cache'), '')
  expect(start()).toBe(`first, second, ${LARGE.length}`)
})

test('a damaged cache entry is replaced', () => {
  const said = start()
  const damaged = kept().map((path) => {
    const code = readFileSync(path)
    code.writeUInt8(code.readUInt8(code.length - 1) ^ 0xff, code.length - 1)
    writeFileSync(path, code)
    return code
  })
  expect(start()).toBe(said)
  kept().forEach((path, i) => expect(damaged[i]?.equals(readFileSync(path))).toBe(false))
})

test('functions called after startup are added to the cache at the exit', () => {
  const sums = Array.from({ length: 500 }, (_, i) => `(a, b) => a * ${i} + b`)
  const later = `exports.later = () => [${sums.join()}].map((sum) => sum(1, 2)).length`
  writeFileSync(join(folder, 'third.js'), `exports.length = 0\n${later}`)
  const size = (): number => kept().reduce((sum, path) => sum + statSync(path).size, 0)
  let atStart = 0
  start((require) => {
    atStart = size()
    const { later } = require('./third.js') as { later: () => number }
    expect(later()).toBe(sums.length)
    vi.runAllTimers()
    expect(size()).toBe(atStart)
  })
  expect(size()).toBeGreaterThan(atStart)
  const files = (): number[] => kept().map((path) => statSync(path).ino)
  const before = files()
  start()
  expect(files()).toEqual(before)
})

test("code is not cached after V8's flags have changed, because no start could use it", () => {
  const path = join(folder, 'third.js')
  loadCompiled(pathToFileURL(path))
  setFlagsFromString('--heap-growing-percent=300')
  vi.runAllTimers()
  setFlagsFromString('--heap-growing-percent=0')
  expect(readdirSync(folder)).not.toContain('.cache')
})

test('programs with different V8 flags keep an entry each', () => {
  const runCommand = (): void =>
    loadCompiled(pathToFileURL(join(folder, 'third.js')))?.saveAfterCommand()
  runCommand()
  setFlagsFromString('--heap-growing-percent=300')
  runCommand()
  setFlagsFromString('--heap-growing-percent=0')
  expect(kept()).toHaveLength(2)
})

test('a program that announces a change of flags caches the files that it loads afterwards', () => {
  writeFileSync(join(folder, 'first.js'), `exports.later = () => require('./third.js')`)
  const path = join(folder, 'first.js')
  const cache = loadCompiled(pathToFileURL(path))
  setFlagsFromString('--heap-growing-percent=300')
  cache?.onFlagsChanged()
  createRequire(path)(path).later()
  vi.runAllTimers()
  setFlagsFromString('--heap-growing-percent=0')
  expect(kept()).toHaveLength(1)
})
