/**
 * What the linter demands. Beside the usual rules it holds the order of the rooms: which folder may
 * import which, and what a pure folder may not touch. ARCHITECTURE.md draws the same order.
 */

/** Without effects and without time of their own: they run unchanged inside the simulator. */
const PURE_ROOMS = ['raft', 'mvcc', 'lease', 'auth', 'bbolt']
const LEAF_ROOMS = [...PURE_ROOMS, 'codec', 'tls']
/** What lies above the leaves; none of them imports another. */
const MIDDLE_ROOMS = ['storage', 'peer', 'rpc']

/** The rooms of src/server from the lowest to the highest; those of one step know nothing of each other. */
const SERVER_STEPS = [
  ['apply'],
  ['consensus', 'monitoring'],
  ['snapshot', 'etcd-files'],
  ['cluster'],
  ['upkeep'],
  ['services', 'bootstrap'],
]
/** Files at the root of src/server that stand above all of its rooms. */
const SERVER_TOP = [
  ...['server', 'server-parts', 'committed-entries', 'pause', 'addresses'],
  ...['surroundings', 'client-sockets', 'client-wire', 'dns-sockets'],
  ...['server-start', 'running-server', 'server-process', 'command'],
]

const ORDER =
  'Imports run one way: base <- raft | mvcc | lease | auth | bbolt | codec | tls <- storage | peer | rpc <- client <- server.'
const BROWSER = 'src/console/page runs in a browser: it asks the server, and imports nothing of it.'
const SERVER_ORDER = `Inside src/server imports run one way: ${SERVER_STEPS.map((step) => step.join(' | ')).join(' <- ')} <- server.`
const OUTSIDE = ['embed', 'test', 'bench', 'scripts', 'examples']

/** Globals that pure code does without, by the reason. */
const IMPURE_GLOBALS = {
  'Time is the Clock port.': ['Date', 'performance'],
  'Pure code has no timers: the server drives it by ticks.': [
    ...['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval'],
    ...['clearImmediate', 'queueMicrotask', 'requestAnimationFrame', 'requestIdleCallback'],
    'Atomics',
  ],
  'Pure code has no effects: return what is to be done.': [
    ...['process', 'console', 'fetch', 'WebSocket', 'EventSource', 'XMLHttpRequest', 'Worker'],
    ...['MessageChannel', 'BroadcastChannel', 'AbortSignal'],
  ],
  'Randomness is the Random port.': ['crypto'],
  'Pure code does not go around its ports.': [
    ...['WebAssembly', 'globalThis', 'global', 'window', 'self', 'eval', 'Function', 'require'],
    'module',
  ],
  'What the garbage collector does must not be seen.': ['WeakRef', 'FinalizationRegistry'],
  'The order of text must not depend on the machine: compare with <.': ['Intl'],
}
const LOCALE_METHODS = [
  ...['localeCompare', 'toLocaleString', 'toLocaleLowerCase', 'toLocaleUpperCase'],
  ...['toLocaleDateString', 'toLocaleTimeString'],
]

const PURE_RULES = {
  'eslint/no-restricted-globals': [
    'error',
    ...Object.entries(IMPURE_GLOBALS).flatMap(([message, names]) =>
      names.map((name) => ({ name, message })),
    ),
  ],
  'eslint/no-restricted-properties': [
    'error',
    { object: 'Math', property: 'random', message: 'Randomness is the Random port.' },
    ...LOCALE_METHODS.map((property) => ({
      property,
      message: 'The order of text must not depend on the machine: compare with <.',
    })),
  ],
  'import/no-dynamic-require': ['error', { esmodule: true }],
}

function restrictImports(group, message) {
  return { 'eslint/no-restricted-imports': ['error', { patterns: [{ group, message }] }] }
}

/** Only these may be imported, given as patterns. */
function allowOnly(patterns, message) {
  return restrictImports(['*', ...patterns.map((pattern) => `!${pattern}`)], message)
}

function forbidFolders(names, message) {
  return restrictImports(
    names.map((name) => `**/${name}/**`),
    message,
  )
}

/** `src/server/<room>` may import what stands on lower steps. */
function serverRoom(room, step) {
  const higher = SERVER_STEPS.slice(step)
    .flat()
    .filter((other) => other !== room)
  const group = [
    ...[...higher, ...OUTSIDE].map((name) => `**/${name}/**`),
    ...SERVER_TOP.map((name) => `**/${name}.ts`),
  ]
  return {
    files: [`src/server/${room}/**/*.ts`],
    rules: restrictImports(group, SERVER_ORDER),
  }
}

const UNTYPED_VALUES = {
  'typescript/no-unsafe-argument': 'off',
  'typescript/no-unsafe-assignment': 'off',
  'typescript/no-unsafe-call': 'off',
  'typescript/no-unsafe-member-access': 'off',
  'typescript/no-unsafe-return': 'off',
}

export default {
  plugins: ['eslint', 'typescript', 'unicorn', 'oxc', 'import'],
  categories: { correctness: 'error' },
  options: { typeAware: true },
  env: { node: true, es2023: true },
  ignorePatterns: ['dist', 'dist-bench', 'coverage', 'node_modules'],
  rules: {
    'eslint/eqeqeq': 'error',
    'eslint/no-var': 'error',
    'eslint/prefer-const': 'error',
    'eslint/no-throw-literal': 'error',
    'eslint/default-case-last': 'error',
    'typescript/no-floating-promises': ['error', { ignoreVoid: true }],
    'typescript/no-misused-promises': 'error',
    'typescript/await-thenable': 'error',
    'typescript/return-await': ['error', 'in-try-catch'],
    'typescript/consistent-type-imports': 'error',
    'typescript/no-non-null-assertion': 'error',
    'typescript/no-explicit-any': 'error',
    'typescript/only-throw-error': 'error',
    'typescript/switch-exhaustiveness-check': [
      'error',
      { considerDefaultExhaustiveForUnions: true },
    ],
    'typescript/no-unnecessary-type-assertion': 'error',
    'typescript/no-unnecessary-boolean-literal-compare': 'error',
    'typescript/prefer-promise-reject-errors': 'error',
    'typescript/no-unsafe-argument': 'error',
    'typescript/no-unsafe-assignment': 'error',
    'typescript/no-unsafe-call': 'error',
    'typescript/no-unsafe-member-access': 'error',
    'typescript/no-unsafe-return': 'error',
    'typescript/no-deprecated': 'error',
    'typescript/require-array-sort-compare': ['error', { ignoreStringArrays: true }],
    'typescript/explicit-module-boundary-types': 'error',
    'typescript/no-namespace': 'error',
    'import/no-cycle': 'error',
    'import/no-self-import': 'error',
    'unicorn/no-instanceof-array': 'error',
    'unicorn/no-useless-spread': 'off',
  },
  overrides: [
    {
      files: ['src/base/**/*.ts'],
      rules: { ...PURE_RULES, ...allowOnly(['./*.ts'], ORDER) },
    },
    {
      files: PURE_ROOMS.map((room) => `src/${room}/**/*.ts`),
      rules: { ...PURE_RULES, ...allowOnly(['./*.ts', '../base/*.ts'], ORDER) },
    },
    {
      files: ['base', 'raft', 'lease', 'auth', 'bbolt'].map((room) => `src/${room}/**/*.ts`),
      rules: { 'oxc/no-async-await': 'error' },
    },
    ...['codec', 'tls', ...MIDDLE_ROOMS].map((room) => {
      const lower = MIDDLE_ROOMS.includes(room) ? LEAF_ROOMS : []
      const others = [...LEAF_ROOMS, ...MIDDLE_ROOMS, 'client', 'server'].filter(
        (other) => other !== room && !lower.includes(other),
      )
      return {
        files: [`src/${room}/**/*.ts`],
        rules: forbidFolders([...others, ...OUTSIDE], ORDER),
      }
    }),
    {
      files: ['src/client/**/*.ts'],
      rules: forbidFolders(['storage', 'peer', 'server', ...OUTSIDE], ORDER),
    },
    {
      files: ['src/console/page/**/*.{ts,tsx}'],
      rules: forbidFolders(
        ['base', ...LEAF_ROOMS, ...MIDDLE_ROOMS, 'client', 'server', ...OUTSIDE],
        BROWSER,
      ),
    },
    { files: ['src/server/*.ts'], rules: forbidFolders(OUTSIDE, ORDER) },
    ...SERVER_STEPS.flatMap((step, i) => step.map((room) => serverRoom(room, i))),
    {
      // Every member applies the same entries and has to come to the same state.
      files: ['src/server/apply/**/*.ts'],
      rules: {
        ...PURE_RULES,
        ...allowOnly(
          [
            ...['./*.ts', '../errors.ts', 'msgpackr', '../../peer/ports.ts', '../../base/*.ts'],
            ...[...PURE_ROOMS, 'codec'].map((room) => `../../${room}/*.ts`),
          ],
          SERVER_ORDER,
        ),
      },
    },
    {
      files: ['src/**/*.ts'],
      rules: {
        'eslint/no-console': 'error',
        'typescript/consistent-type-imports': 'error',
        'typescript/no-require-imports': 'error',
        'import/no-default-export': 'error',
      },
    },
    {
      files: ['**/*.mjs'],
      rules: { ...UNTYPED_VALUES, 'typescript/explicit-module-boundary-types': 'off' },
    },
    {
      files: ['test/**/*.ts', 'bench/**/*.ts'],
      rules: {
        ...UNTYPED_VALUES,
        'typescript/no-non-null-assertion': 'off',
        'typescript/return-await': 'off',
        'typescript/unbound-method': 'off',
        'typescript/no-misused-spread': 'off',
      },
    },
    {
      // Places in arrays that a loop has just bounded, where a check costs time.
      files: [
        ...['src/base/crc32c.ts', 'src/base/number-map.ts', 'src/base/ordered-map.ts'],
        ...['src/base/packed-keys.ts', 'src/base/tree-*.ts'],
        ...['src/mvcc/*.ts', 'src/bbolt/*.ts', 'src/codec/*.ts', 'src/rpc/native/*.ts'],
      ],
      rules: { 'typescript/no-non-null-assertion': 'off' },
    },
    {
      // Parts are built in dependency order: no closure may capture a later one.
      files: ['src/server/server-parts.ts'],
      rules: { 'eslint/no-use-before-define': 'error' },
    },
    { files: ['src/codec/*.ts'], rules: { 'typescript/switch-exhaustiveness-check': 'off' } },
  ],
}
