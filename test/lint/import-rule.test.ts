/**
 * The import rule of ARCHITECTURE.md is only worth something while the linter enforces it. Each
 * forbidden line becomes a small file in a copy of the tree, linted with the project's own settings.
 */

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const { default: settings } = (await import(join(ROOT, 'oxlint.config.mjs'))) as { default: object }
const LINTER = join(ROOT, 'node_modules', 'oxlint', 'bin', 'oxlint')

const PURE = ['base', 'raft', 'mvcc', 'lease', 'auth', 'bbolt']
/** Leaves as well, though a Node module is no harm there. */
const LEAVES = ['codec', 'tls']
const MIDDLE = ['storage', 'peer', 'rpc']
const FOLDERS = [...PURE, ...LEAVES, ...MIDDLE, 'client', 'server']

/** The rooms of src/server, from the lowest step to the highest. */
const SERVER_STEPS = [
  ['apply'],
  ['consensus', 'monitoring'],
  ['snapshot', 'etcd-files'],
  ['cluster'],
  ['upkeep'],
  ['services', 'bootstrap'],
]

const EFFECTS = [
  'Date.now()',
  'new Date()',
  'const now = Date',
  'Math.random()',
  "Math['random']()",
  'const { random } = Math',
  'setTimeout(() => {}, 1)',
  'setInterval(() => {}, 1)',
  'setImmediate(() => {})',
  'queueMicrotask(() => {})',
  'process.exit()',
  "process.on('exit', () => {})",
  "console.log('')",
  'performance.now()',
  'crypto.randomUUID()',
  "fetch('http://localhost')",
  "'a'.localeCompare('b')",
  'new Intl.Collator()',
  '(1).toLocaleString()',
  'globalThis.Date.now()',
  'global.process',
  "require('node:fs')",
  "eval('1')",
  "new Function('return Date')",
  'new WeakRef({})',
]

const MODULES = ['node:fs', 'fs', 'node:crypto', 'pino', '@grpc/grpc-js']

interface Sample {
  /** Relative to the root of the tree. */
  readonly file: string
  readonly line: string
}

function folderImports(from: string): { allowed: string[]; forbidden: string[] } {
  const allowed = (to: string): boolean => {
    if (to === from || from === 'server') return true
    if (PURE.includes(from) || LEAVES.includes(from)) return to === 'base' && from !== 'base'
    return PURE.includes(to) || LEAVES.includes(to) || (from === 'client' && to === 'rpc')
  }
  const others = FOLDERS.filter((to) => to !== from)
  return { allowed: others.filter(allowed), forbidden: others.filter((to) => !allowed(to)) }
}

function forbiddenLines(folder: string): string[] {
  const lines = folderImports(folder).forbidden.flatMap((to) => [
    `import { a } from '../${to}/a.ts'\na()`,
    `import type { A } from '../${to}/a.ts'\nexport type B = A`,
    `export { a } from '../${to}/a.ts'`,
    `export * from '../${to}/a.ts'`,
    `import '../../src/${to}/a.ts'`,
    `import './../${to}/a.ts'`,
  ])
  lines.push("import '../../test/support/a.ts'", "import '../../bench/a.ts'")
  if (!PURE.includes(folder)) return lines
  const imports = MODULES.flatMap((name) => [
    `import a from '${name}'\na()`,
    `import type { A } from '${name}'\nexport type B = A`,
    `export * from '${name}'`,
    `void import('${name}')`,
    `export type B = import('${name}').A`,
  ])
  return [...lines, ...imports, 'export const load = (name: string) => import(name)', ...EFFECTS]
}

function allowedLines(folder: string): string[] {
  return [
    ...folderImports(folder).allowed.map((to) => `import { a } from '../${to}/a.ts'\na()`),
    "import { b } from './b.ts'\nb()",
    'Math.max(1, 2)',
    ...(PURE.includes(folder) ? [] : ["import { open } from 'node:fs'\nopen()", 'Date.now()']),
  ]
}

function samplesOf(lines: (folder: string) => string[], kind: string): Sample[] {
  return FOLDERS.flatMap((folder) =>
    lines(folder).map((line, i) => ({ file: `src/${folder}/${kind}${i}.ts`, line })),
  )
}

/** An import of each room of src/server from each other one, by whether it is allowed. */
function serverSamples(isAllowed: boolean): Sample[] {
  const stepOf = new Map(SERVER_STEPS.flatMap((step, i) => step.map((room) => [room, i] as const)))
  const rooms = [...stepOf.keys()]
  const pairs = rooms.flatMap((from) => rooms.map((to) => [from, to] as const))
  const samples = pairs
    .filter(([from, to]) => from !== to)
    .filter(([from, to]) => stepOf.get(to)! < stepOf.get(from)! === isAllowed)
    .map(([from, to]) => ({
      file: `src/server/${from}/${isAllowed ? 'allowed' : 'forbidden'}-${to}.ts`,
      line: `import { a } from '../${to}/a.ts'\na()`,
    }))
  if (isAllowed) return samples
  const effects = [...EFFECTS, "import 'node:fs'", "import '../../rpc/a.ts'"].map((line, i) => ({
    file: `src/server/apply/effect${i}.ts`,
    line,
  }))
  const upwards = rooms.map((room) => ({
    file: `src/server/${room}/upwards.ts`,
    line: "import { a } from '../running-server.ts'\na()",
  }))
  const nested = { file: 'src/server/consensus/a/b.ts', line: "import '../../services/kv/a.ts'" }
  return [...samples, ...effects, ...upwards, nested]
}

const forbidden = [...samplesOf(forbiddenLines, 'forbidden'), ...serverSamples(false)]
const allowed = [...samplesOf(allowedLines, 'allowed'), ...serverSamples(true)]
const elsewhere: Sample[] = ['test/raft/a.ts', 'bench/a.ts'].map((file) => ({
  file,
  line: "import fs from 'node:fs'\nimport { a } from '../../src/server/a.ts'\na(fs, Date.now())",
}))
const ofThePage: Sample[] = FOLDERS.map((to) => ({
  file: `src/console/page/keys/${to}.tsx`,
  line: `import { a } from '../../${to}/a.ts'\na()`,
}))

let tree: string
let refused: ReadonlySet<string>

beforeAll(() => {
  tree = mkdtempSync(join(tmpdir(), 'quorate-lint-'))
  // Rules on types are another matter: the copy has nothing to resolve types with.
  writeFileSync(join(tree, '.oxlintrc.json'), JSON.stringify({ ...settings, options: {} }))
  for (const { file, line } of [...forbidden, ...allowed, ...elsewhere, ...ofThePage]) {
    mkdirSync(dirname(join(tree, file)), { recursive: true })
    writeFileSync(join(tree, file), `${line}\n`)
  }
  refused = filesWithErrors()
})

afterAll(() => {
  rmSync(tree, { recursive: true })
})

function filesWithErrors(): ReadonlySet<string> {
  const { stdout } = spawnSync(process.execPath, [LINTER, '-f', 'unix', '.'], {
    cwd: tree,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  })
  return new Set(
    [...stdout.matchAll(/^(\S+?):\d+:\d+: .*\[Error\//gm)].map((match) => match[1] ?? ''),
  )
}

describe.each(FOLDERS)('src/%s', (folder) => {
  const inside = ({ file }: Sample): boolean => file.startsWith(`src/${folder}/`)

  test.each(forbidden.filter(inside))('refuses $line', ({ file }) => {
    expect(refused.has(file)).toBe(true)
  })

  test.each(allowed.filter(inside))('takes $line', ({ file }) => {
    expect(refused.has(file)).toBe(false)
  })
})

test('what runs in a browser imports nothing of the server', () => {
  expect(ofThePage.filter(({ file }) => !refused.has(file))).toEqual([])
})

test('tests and benchmarks import what they like', () => {
  expect(elsewhere.filter(({ file }) => refused.has(file))).toEqual([])
})

test('no file of a pure folder switches the linter off', () => {
  const directive = /(oxlint|eslint)-disable/
  const offenders = [...PURE, 'server/apply']
    .flatMap((folder) => sourcesIn(join('src', folder)))
    .filter((file) => directive.test(readFileSync(join(ROOT, file), 'utf8')))
  expect(offenders).toEqual([])
})

test('the linter looks at every source', () => {
  const listed = execFileSync(
    process.execPath,
    [LINTER, '-c', 'oxlint.config.mjs', '--debug=files', 'src'],
    {
      cwd: ROOT,
      encoding: 'utf8',
    },
  )
  const missing = sourcesIn('src').filter((file) => !listed.includes(file))
  expect(missing).toEqual([])
})

function sourcesIn(folder: string): string[] {
  return readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .map((file) => join('src', file))
    .filter((file) => file.endsWith('.ts') && file.startsWith(`${folder}/`))
}
