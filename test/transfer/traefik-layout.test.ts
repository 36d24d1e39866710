import { expect, test } from 'vitest'
import { fromText } from '../../src/transfer/byte-text.ts'
import { placeKeys, readKeys, type PlacedKeys } from '../../src/transfer/formats.ts'
import { inLayout, type Layout } from '../../src/transfer/traefik-layout.ts'

const placed = (yaml: string, layout?: Layout): PlacedKeys =>
  inLayout(placeKeys(readKeys(Buffer.from(yaml), 'yaml'), fromText('edge/')), layout)
const keysOf = (yaml: string, layout?: Layout): string[] =>
  placed(yaml, layout).entries.map(({ key, value }) => `${key}=${value}`)

test("Traefik's layout numbers the items of a list, and turns an empty map on", () => {
  expect(keysOf('a: {tls: {}, none: [], to: [{url: x, sans: [y]}]}', 'traefik')).toEqual([
    'edge/a/tls=true',
    'edge/a/to/0/sans/0=y',
    'edge/a/to/0/url=x',
  ])
})

test("a list in Traefik's layout replaces its old items, and no other key", () => {
  const { isInList } = placed('to: [a]\nnone: []', 'traefik')
  const keys = ['edge/to', 'edge/to/1/url', 'edge/none/0', 'edge/top', 'edge/']
  expect(keys.map((key) => isInList?.(fromText(key)))).toEqual([true, true, true, false, false])
})

test.each(['http: {routers: {a: {tls: {}}}}', 'tcp: {routers: {a: {entryPoints: [b]}}}'])(
  'the keys of %s need a layout',
  (yaml) => {
    expect(() => placed(yaml)).toThrow('--layout traefik')
    expect(keysOf(yaml, 'json')).toHaveLength(1)
  },
)

test('other keys need no layout', () => {
  expect(keysOf('http: {routers: {a: {rule: b}}, hosts: [c]}\ntls: {}')).toHaveLength(3)
})
