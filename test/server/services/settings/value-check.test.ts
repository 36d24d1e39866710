import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Key } from '../../../../src/base/key.ts'
import { keyPattern, problemWithPattern } from '../../../../src/base/schema-keys.ts'
import { compileSchema } from '../../../../src/server/services/settings/schema-compiler.ts'
import {
  checkValues,
  type ValueCheckResult,
} from '../../../../src/server/services/settings/value-check.ts'

function problemOf(schema: object, value: string, key = 'k'): string | undefined {
  const schemas = [{ pattern: '"*"', text: JSON.stringify(schema) }]
  const values = [{ name: key, value: Buffer.from(value, 'latin1'), schemas: [0] }]
  return checkValues({ schemas, values }).problems[0]
}

function asSchema(text: string, pattern = '*'): ValueCheckResult {
  return checkValues({
    schemas: [],
    values: [{ name: pattern, value: Buffer.from(text), schemas: undefined }],
  })
}

const WORKERS = { type: 'integer', minimum: 1, maximum: 100 }
const LIMITS = {
  type: 'object',
  properties: { items: WORKERS },
  required: ['items'],
  additionalProperties: false,
}

test.each([
  [WORKERS, '100'],
  [{ type: 'number', multipleOf: 0.01 }, '19.99'],
  [WORKERS, '5\n'],
  [{ enum: ['debug', 'true', 3] }, 'true'],
  [{ enum: ['debug', 'true', 3] }, '3'],
  [{ type: 'string', pattern: '^\\d\\.\\d+$' }, '1.10'],
  [{ type: 'string', format: 'uri' }, 'https://example.com/a'],
  [{ type: ['string', 'null'] }, '8080'],
  [{ anyOf: [{ type: 'string' }, { type: 'null' }] }, '[::1]:80'],
  [{ $ref: '#/$defs/v', $defs: { v: { type: 'string' } } }, 'note: 1.10'],
  [{ oneOf: [{ const: '1' }, { const: '2' }] }, '2'],
  [{ $schema: 'http://json-schema.org/schema#', ...WORKERS }, '1'],
  [{ type: 'integer', format: 'uint32' }, '1'],
  [LIMITS, '{"items": 5}'],
  [LIMITS, '# note\r\nitems: 5\r\n'],
  [
    { $schema: 'http://json-schema.org/draft-07/schema#', items: [WORKERS], type: 'array' },
    '[1, "x"]',
  ],
  [{ $defs: { n: WORKERS }, type: 'array', items: { $ref: '#/$defs/n' } }, '- 1\n- 2'],
])('%j admits %j', (schema, value) => {
  expect(problemOf(schema, value)).toBeUndefined()
})

const laughs = Array.from({ length: 30 }, (_, i) => `l${i + 1}: &l${i + 1} [*l${i}, *l${i}]`)

test.each([
  [WORKERS, '101', '"k" breaks the schema "*": the value must be <= 100 (maximum)'],
  [{ type: 'number', multipleOf: 0.01 }, '19.990000001', 'must be multiple of 0.01 (multipleOf)'],
  [WORKERS, '010', 'the value must be integer (type)'],
  [WORKERS, '', 'the value must be integer (type)'],
  [WORKERS, '\xff', 'the value is not UTF-8'],
  [{ type: 'number' }, '1e999', 'must be number'],
  [{ enum: ['debug', 'info'] }, 'Info', '(enum: ["debug","info"])'],
  [{ type: 'string', format: 'ipv4' }, '10.0.0.256', 'must match format "ipv4"'],
  [{ enum: ['debug'] }, '"debug"', '(enum: ["debug"])'],
  [{ enum: ['debug'] }, '\xef\xbb\xbfdebug', '(enum: ["debug"])'],
  [{ type: 'string', maxLength: 2 }, '123', '(maxLength)'],
  [{ type: ['integer', 'string'], minimum: 1 }, '0', '(minimum)'],
  [{ properties: { a: { type: 'string' } } }, '{"a": 1}', 'the field /a must be string'],
  [{ $async: true, ...WORKERS }, '0', '(minimum)'],
  [LIMITS, 'items: 0', 'the field /items must be >= 1 (minimum)'],
  [LIMITS, '{"items": 1, "itms": 2}', '(additionalProperties: "itms")'],
  [{ required: ['a'] }, '{"a": 1', 'the value is not valid JSON'],
  [{ type: 'object', required: ['toString'] }, '{}', "required property 'toString'"],
  [{}, `${'['.repeat(50_000)}${']'.repeat(50_000)}`, 'more than 64 levels'],
  [{}, `l0: &l0 x\n${laughs.join('\n')}`, 'a million parts'],
  [{ type: 'string', pattern: '^(a+)+$' }, `${'a'.repeat(5000)}!`, 'must match pattern'],
])('refuses a bad value, and names the rule (%#)', (schema, value, reason) => {
  expect(problemOf(schema, value)).toContain(reason)
})

test("a key's extension decides its syntax, and an error does not quote the value", () => {
  expect(problemOf(LIMITS, '{items: 5}', 'a.yaml')).toBeUndefined()
  expect(problemOf({ enum: ['a'] }, '\xef\xbb\xbf"a"', 'a.json')).toBeUndefined()
  expect(problemOf({ type: 'string' }, '5', 'a.json')).toContain('must be string')
  expect(problemOf(LIMITS, 'items: hunter2', 'a.JSON')).toMatch(
    /: the value is not valid JSON( at position \d+)?$/,
  )
})

test.each([
  ['{"type": "intger"}', 'schema is invalid'],
  ['{"$ref": "http://127.0.0.1:1/a.json"}', "can't resolve reference"],
  ['{"pattern": "(?=a)"}', 'error parsing regexp'],
  ['{"$schema": "http://json-schema.org/draft-04/schema#"}', '$schema must name'],
  ['[]', 'a schema is a JSON object'],
])('refuses the schema %s', (text, reason) => {
  expect(asSchema(text).problems).toEqual([expect.stringContaining(reason)])
})

test.each([
  ['{"maximun": 3}', ['unknown keyword: "maximun"']],
  ['{"type": "string", "format": "emial"}', ['unknown format: "emial"']],
  ['{"type": "string", "format": "url"}', ['unknown format: "url"']],
  ['{"minimum": 1, "maximum": 3}', [expect.stringContaining('no "type"')]],
  ['{"type": "object", "properties": {"a": {"minimum": 1}, "b": {"format": "uri"}}}', []],
])('warns of the rules that would not work in %s', (text, warnings) => {
  expect(asSchema(text)).toEqual({ problems: [], warnings })
})

test("refuses a folder's schema unless it allows an object", () => {
  expect(asSchema(JSON.stringify(WORKERS), '/a/').problems).toEqual([
    expect.stringContaining('add **'),
  ])
  expect(asSchema(JSON.stringify(LIMITS), '/a/').problems).toEqual([])
})

test('a pattern matches the same keys as its regular expression', () => {
  const text = (...units: string[]): fc.Arbitrary<string> =>
    fc.string({ unit: fc.constantFrom(...units), maxLength: 6 })
  const law = fc.property(text('a', 'b', '/', '*', '*'), text('a', 'b', '/'), (pattern, key) => {
    fc.pre(problemWithPattern(pattern) === undefined)
    const expression = new RegExp(
      `^${pattern.replace(/\*\*$|\*/g, (stars) => (stars === '*' ? '[^/]*' : '.*'))}$`,
    )
    expect(keyPattern(pattern).matches(key as Key)).toBe(
      expression.test(key) && !pattern.endsWith('/'),
    )
  })
  fc.assert(law, { numRuns: 3000 })
})

test.each([
  'items: 5\n---',
  '---\nitems: 5\n...\n',
  'items: 5\n--- # end\n# more\n',
  '---\n# header\n---\nitems: 5\n---\n...\n',
])('ignores the empty documents in %j', (text) => {
  for (const key of ['a.yaml', 'a']) {
    expect(problemOf(LIMITS, text, key)).toBeUndefined()
    expect(problemOf(LIMITS, text.replace('5', '0'), key)).toContain('must be >= 1')
  }
})

test('reads YAML with only comments as null, and refuses a blank value or two documents', () => {
  expect(problemOf({ type: 'null' }, '# items: 5\n', 'a.yaml')).toBeUndefined()
  expect(problemOf(LIMITS, '# items: 5\n', 'a.yaml')).toContain('must be object')
  expect(problemOf({}, '\n', 'a.yaml')).toContain('is empty')
  expect(problemOf({}, 'items: 5\n---\nitems: 6', 'a.yaml')).toContain('a single document')
})

test.each(['uri', 'uri-reference'])('the format %s checks the host and the port', (format) => {
  const passes = (uri: string): boolean => problemOf({ type: 'string', format }, uri) === undefined
  const good = ['http://a:b@db:8008/x:y@z', 'http://[::1]:80', 'file:///etc', 'urn:a:b', 'x:/a:b']
  expect(good.filter(passes)).toEqual(good)
  expect(['http://db:80O8/', 'http://a@b@c/', 'http://::1/', 'http://a b'].filter(passes)).toEqual(
    [],
  )
})

const INNER = '"$defs": {"a": {"$id": "http://a/inner", "$ref": "#/$defs/b", "$defs": {"b": {}}}}'

test.each([
  ['2020-12', '"properties": {"__proto__": {"type": "number"}}', ['__proto__']],
  ['2020-12', '"required": ["__proto__"]', []],
  ['draft-07', INNER, ['$id']],
  ['2020-12', INNER, []],
  ['draft-07', '"$id": "http://a/", "$ref": "#/$defs/b", "$defs": {"b": {}}', []],
  ['2019-09', '"items": {"$id": "inner", "items": {"$recursiveRef": "#"}}', ['$recursiveRef']],
  ['2019-09', '"$recursiveAnchor": true, "items": {"$recursiveRef": "#"}', []],
])('in %s, finds the parts of %s that Ajv would misread: %j', (draft, fields, parts) => {
  const { mistakes } = compileSchema(`{"$schema": "${draft}", ${fields}}`)
  expect(mistakes.map((mistake) => mistake.split('"')[1])).toEqual(parts)
})
