import fc from 'fast-check'
import protobuf from 'protobufjs'
import { expect, test } from 'vitest'
import type { Bytes } from '../../src/console/page/bytes.ts'
import { excerptText } from '../../src/console/page/undo/excerpt-text.ts'
import { kubernetesLabel } from '../../src/console/page/kubernetes-label.ts'

/** The field numbers of k8s.io/apimachinery. */
const Unknown = protobuf
  .parse(
    `message TypeMeta { optional string apiVersion = 1; optional string kind = 2; }
     message Meta { optional string name = 1; optional string generateName = 2; optional string namespace = 3; }
     message Object { optional Meta metadata = 1; optional string spec = 2; }
     message Unknown { optional TypeMeta typeMeta = 1; optional Object raw = 2; }`,
  )
  .root.lookupType('Unknown')

function stored(kind: string, namespace: string, name: string): Buffer {
  const raw = { metadata: { name, generateName: '', namespace }, spec: 'x'.repeat(20_000) }
  const encoded = Unknown.encode({ typeMeta: { apiVersion: 'v1', kind }, raw }).finish()
  return Buffer.concat([Buffer.from('k8s\0'), encoded])
}

test.each([
  ['Pod', 'shop', 'auth-1', 'Pod shop/auth-1'],
  ['Node', '', 'worker-3', 'Node worker-3'],
])('names a %s from the start of its value', (kind, namespace, name, label) => {
  const value = stored(kind, namespace, name)
  const excerpt = { value: value.toString('base64', 0, 256), size: value.length, revision: 2 }
  expect(excerptText(excerpt, 80)).toBe(label)
})

test('names no other value, and ends on any bytes', () => {
  expect(kubernetesLabel('k8s:enc:aescbc:v1:key1:' as Bytes)).toBeUndefined()
  const law = fc.property(fc.uint8Array(), (bytes) => {
    const label = kubernetesLabel(`k8s\0${String.fromCharCode(...bytes)}` as Bytes)
    expect(label?.length ?? 0).toBeLessThanOrEqual(bytes.length)
  })
  fc.assert(law)
})
