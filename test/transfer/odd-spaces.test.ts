import { expect, test } from 'vitest'
import { fromText } from '../../src/transfer/byte-text.ts'
import { readKeys, writeKeys, type FileFormat } from '../../src/transfer/formats.ts'

/** A tilde stands for the odd space. */
const read = (format: FileFormat, text: string, space = '\u00a0') =>
  readKeys(Buffer.from(text.replaceAll('~', space)), format).entries

test.each<[FileFormat, string]>([
  ['yaml', 'db:\n~~port: 1'],
  ['yaml', 'db:\n ~port: 1'],
  ['yaml', 'db:\n  port:~1\n  host:~a'],
  ['yaml', 'a: 1\nport:~1\nb: 2'],
  ['yaml', 'db:\n  port~: 1'],
  ['yaml', 'db:\n  -~a\n  -~b'],
  ['yaml', 'db:\n  - port:~1'],
  ['yaml', 'a: 1\ndb: {host: a,~port: 1}'],
  ['yaml', 'db: |\n~~text'],
  ['json', '{\n~~"port": 1}'],
  ['properties', 'a=1\n~~port=1'],
  ['properties', 'a=1\nport~= 1'],
])('refuses %s with an odd space in its syntax, and names the line: %j', (format, text) => {
  expect(() => read(format, text)).toThrow(/line 2(:| has) a no-break space U\+00A0/)
  expect(() => read(format, text, '\u202f')).toThrow('a no-break space U+202F')
  expect(() => read(format, text, '\u200b')).toThrow('an invisible character U+200B')
})

test.each<[FileFormat, string]>([
  ['yaml', 'port: ~1'],
  ['yaml', 'port: 1~'],
  ['yaml', 'port: 1~# comment'],
  ['properties', 'port=~1'],
  ['env', 'port=1~# comment'],
])('refuses %s with a no-break space beside a value: %j', (format, text) => {
  expect(() => read(format, text)).toThrow('line 1: a no-break space')
})

test.each<[FileFormat, string, string]>([
  ['yaml', 'a: Prix~:~10 #~comment', 'Prix~:~10'],
  ['yaml', '"~a": "~b"', '~b'],
  ['yaml', 'a: |-\n  ~b:~c', '~b:~c'],
  ['properties', 'a=\\u00a0b~c', '~b~c'],
  ['env', '~a~=~"~b"', '~b'],
])('keeps a no-break space in the text of %s: %j', (format, text, value) => {
  expect(read(format, text)).toMatchObject([{ value: fromText(value.replaceAll('~', '\u00a0')) }])
})

test.each<FileFormat>(['yaml', 'json', 'properties'])('writes odd spaces to %s', (format) => {
  const texts = ['b:\u2003c', 'd\u202f', '\u00a0a\u00a0', '\u3000e'].map(fromText)
  const entries = texts.map((text) => ({ key: text, value: text }))
  expect(readKeys(writeKeys(entries, format), format).entries).toMatchObject(entries)
})
