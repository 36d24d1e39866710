/**
 * Settings files in every format, as people write and save them, through `apply`, `diff` and
 * `export`.
 */

import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import fc from 'fast-check'
import type { Answer, Surface } from './comparison.ts'
import { isRefusal, Member } from './member.ts'

type Setting = readonly [path: readonly string[], value: string, style: number]

const NAMES = ['db', 'host', 'port', 'api_key', 'Max-Size', '0', 'a.b', 'größe', '.lock', 'a b']
const VALUES = [
  ...[
    '',
    'text',
    'two words',
    '007',
    '1.10',
    'true',
    'no',
    'null',
    '~',
    '2027-01-04',
    'größe 日本',
  ],
  ...[
    'a: b',
    'a #b',
    'a=b',
    'http://h:1/?a=b&c',
    'C:\\dir',
    "it's",
    '"q"',
    ' padded ',
    'two\nlines',
  ],
  ...['${HOME}', '${A:b}', '@version@', '%name%', '{{ name }}', '<%= a %>', '[1, 2]', '{"a": 1}'],
]

const quoted = (text: string): string => JSON.stringify(text)
const base64 = (text: string): string => Buffer.from(text).toString('base64')
const pick = <T>(style: number, ...choices: T[]): T => choices[style % choices.length]!
/** Most people quote what needs it. One style in eight does not. */
const isPlain = (value: string, style: number): boolean => /^[\w. ]*\w$/.test(value) || style === 7

function yamlOf([path, value, style]: Setting): string {
  const indent = '  '.repeat(path.length)
  const forms = [
    isPlain(value, style) ? value : quoted(value),
    `'${value.replaceAll("'", "''").replaceAll('\n', `\n${indent}`)}' # a comment`,
    `|\n${value.replaceAll(/^/gm, indent)}`,
    `\n${indent}- ${quoted(value)}\n${indent}- {name: &anchor x, copy: *anchor}`,
  ]
  const lines = path.map((name, depth) => `${'  '.repeat(depth)}${name}:`)
  return `${lines.join('\n')} ${style === 7 ? forms[0] : pick(style, ...forms)}\n`
}

function jsonOf([path, value, style]: Setting): string {
  const leaf = pick(style, quoted(value), quoted(value), `[${quoted(value)}, 1.10, null]`, 'false')
  return path.reduceRight((inner, name, depth) => {
    const member = `${quoted(name)}: ${inner}`
    return depth === 0 ? member : `{${member}}`
  }, leaf)
}

function envOf([path, value, style]: Setting): string {
  const name = path.join('_').replaceAll(/\W/g, '_').toUpperCase()
  const text = isPlain(value, style) ? value : quoted(value)
  return `${pick(style, '', '', 'export ', '# a comment\n')}X${name}=${text}\n`
}

function propertiesOf([path, value, style]: Setting): string {
  const text = value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n\\\n  ')
  return `${path.join('.').replaceAll(' ', '\\ ')}${pick(style, '=', ' = ', ': ', '[0]=')}${text}\n`
}

/** A Spring file may have a second document, for some profiles. */
const profile = fc.constantFrom('', '', '', 'prod', '!dev', 'prod | eu', 'prod & eu', 'prod,eu')

/** Each returns the contents of the files below a name. */
const FORMATS: Readonly<
  Record<string, (settings: readonly Setting[], when: string) => string | object>
> = {
  'a.yaml': (settings, when) =>
    settings.map(yamlOf).join('') +
    (when === 'prod,eu' ? 'unindented: [\n  a,\n]\n' : '') +
    (when && `---\nspring.config.activate.on-profile: ${quoted(when)}\nmore: 1\n`),
  'a.json': (settings, when) =>
    `{${when && '// a comment'}\n${settings.map(jsonOf).join(',\n')}\n}\n`,
  'a.env': (settings) => settings.map(envOf).join(''),
  'a.properties': (settings, when) =>
    settings.map(propertiesOf).join('') +
    (when && `#---\nspring.config.activate.on-profile=${when}\nmore=1\n`),
  'consul.json': (settings) =>
    JSON.stringify(
      settings.map(([path, value, style]) => ({
        key: path.join('/'),
        flags: style,
        value: base64(value),
      })),
    ),
  'keys.json': (settings) =>
    JSON.stringify(settings.map(([path, value]) => ({ key: path.join('/'), value }))),
  directory: (settings) =>
    Object.fromEntries(settings.map(([path, value]) => [path.join('/'), value])),
}

const SAVED_AS = {
  'UTF-8': (text: string) => Buffer.from(text),
  'UTF-8 with a mark and CRLF': (text: string) =>
    Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'UTF-16': (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'Latin-1': (text: string) => Buffer.from(text, 'latin1'),
}

const setting = fc.tuple(
  fc.array(fc.constantFrom(...NAMES), { minLength: 1, maxLength: 3 }),
  fc.constantFrom(...VALUES),
  fc.nat(7),
)
const file = fc.record({
  settings: fc.uniqueArray(setting, { minLength: 3, maxLength: 8, selector: ([path]) => path[0] }),
  when: profile,
  savedAs: fc.oneof(fc.constant('UTF-8'), fc.constantFrom(...Object.keys(SAVED_AS))),
  exportedAs: fc.constantFrom('yaml', 'json', 'env', 'properties'),
})
type File = typeof file extends fc.Arbitrary<infer T> ? T : never

export const SETTINGS_FILES: Surface<File[]> = {
  name: 'settings files',
  inputs: { of: fc.tuple(...Object.keys(FORMATS).map(() => file)), count: 4 },
  async ask(build, files, bed) {
    const member = await Member.start(build, bed)
    const answers: Answer[] = []
    for (const [index, name] of Object.keys(FORMATS).entries())
      answers.push(await through(member, name, files[index]!))
    return answers
  },
}

async function through(member: Member, name: string, one: File): Promise<Answer> {
  const contents = FORMATS[name]!(one.settings, one.when)
  const files =
    typeof contents === 'string' ? { '': contents } : (contents as Record<string, string>)
  for (const [below, text] of Object.entries(files)) {
    const path = join(member.folder, name, below)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, SAVED_AS[one.savedAs as keyof typeof SAVED_AS](text))
  }
  const folder = `/${name}/`
  const source = [
    folder,
    name,
    ...(one.when && /^a\.(yaml|prop)/.test(name) ? ['--profile=prod'] : []),
  ]
  await member.put(`${folder}host`, 'earlier')
  const diff = await member.run(['diff', ...source])
  const apply = await member.run(['apply', ...source, '--yes'])
  const range = { key: btoa(folder), range_end: btoa(`/${name}0`) }
  const { kvs } = (await member.call('kv/range', range)) as {
    kvs: { key: string; value?: string }[]
  }
  const exported = await member.run(['export', folder, `--format=${one.exportedAs}`])
  const isEmpty = kvs.length === 1 && atob(kvs[0]!.value ?? '') === 'earlier'
  return {
    kind: isEmpty ? 'a source without keys' : name,
    question: `${source.join(' ')} in ${one.savedAs}: ${JSON.stringify(contents)}`,
    value: {
      exits: { diff: diff.exit, apply: apply.exit },
      stored: kvs.map(({ key, value = '' }) => [atob(key), atob(value)]),
      ...(!isRefusal(exported) && { exported }),
    },
    isRefusal: isRefusal(apply),
  }
}
