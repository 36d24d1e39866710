import { expect, test } from 'vitest'
import { variablesOf } from '../../../src/cli/run/variables.ts'
import type { Bytes } from '../../../src/transfer/byte-text.ts'

type Layer = Record<string, string>

function variables(layers: Layer[], ...allowed: string[]) {
  const entriesOf = (layer: Layer) =>
    Object.entries(layer).map(([key, value]) => ({ key: key as Bytes, value: value as Bytes }))
  return variablesOf({ revision: 1, layers: layers.map(entriesOf) }, allowed)
}

test('names a variable after its key, and lets a later layer override it', () => {
  const layers = [{ 'db/host': 'a', 'log.max-size': '' }, { 'db/host': '\xc3\xa4 $x\n' }]
  expect(variables(layers)).toEqual({ DB_HOST: 'ä $x\n', LOG_MAX_SIZE: '' })
})

test.each<[Layer[], RegExp]>([
  [[{ 'db/host': 'a', 'db.host': 'a' }], /"db.host" and "db\/host" would both set DB_HOST/],
  [[{ 'db/host': 'a' }, { DB_HOST: 'b' }], /would both set DB_HOST/],
  [[{ 'a=b': '' }], /cannot name a variable/],
  [[{ '1st': '' }], /cannot name a variable/],
  [[{ '': '' }], /cannot name a variable/],
  [[{ a: 'secret\0' }], /^no variable can hold the value of "a": it has a zero byte$/],
  [[{ a: '\xff' }], /it is not UTF-8/],
])('rejects %j', (layers, reason) => {
  expect(() => variables(layers)).toThrow(reason)
})

test('accepts values up to the limits of the system, and no more', () => {
  const largest = 'x'.repeat(128 * 1024 - 'a=\0'.length)
  const layerOf = (keys: string): Layer =>
    Object.fromEntries(keys.split('').map((key) => [key, largest]))
  expect(variables([layerOf('abcdefgh')])['H']).toBe(largest)
  expect(() => variables([layerOf('abcdefghi')])).toThrow(/over 1 MiB/)
  expect(() => variables([{ ab: largest }])).toThrow(/over 128 KiB/)
})

test.each(
  `path ld/preload DYLD_INSERT_LIBRARIES bash-env PYTHONPATH node.options JAVA_TOOL_OPTIONS
  _JAVA_OPTIONS JDK_JAVA_OPTIONS CLASSPATH PERL5OPT RUBYOPT GCONV_PATH DOTNET_STARTUP_HOOKS home`.split(
    /\s+/,
  ),
)('lets the key %s choose code only if a flag names its variable', (key) => {
  const name = key.toUpperCase().replaceAll(/\W/g, '_')
  expect(() => variables([{ [key]: 'x' }], 'OTHER')).toThrow(`--allow-variable ${name}`)
  expect(variables([{ [key]: 'x' }], name)).toEqual({ [name]: 'x' })
})

test.each(['NODE_ENV', 'DB_PATH', 'LDAP_URL', 'PYTHONUNBUFFERED', 'HOME_PAGE', 'GIT_COMMIT', 'TZ'])(
  'accepts the ordinary variable %s',
  (name) => expect(variables([{ [name]: 'x' }])).toEqual({ [name]: 'x' }),
)
