/** Names the Kubernetes object in a value, from the first bytes of its protobuf encoding. */

import { toText, type Bytes } from './bytes.ts'

const MAGIC = 'k8s\0'
const LENGTH_DELIMITED = 2

/** Returns a label such as `Pod shop/auth-1`, or undefined for any other value. */
export function kubernetesLabel(start: Bytes): string | undefined {
  if (!start.startsWith(MAGIC)) return undefined
  // The envelope is runtime.Unknown: a TypeMeta, and the object, which starts with its ObjectMeta.
  const envelope = start.slice(MAGIC.length)
  const metadata = fieldOf(fieldOf(envelope, 2), 1)
  const [kind, namespace, name] = [
    fieldOf(fieldOf(envelope, 1), 2),
    fieldOf(metadata, 3),
    fieldOf(metadata, 1),
  ].map((field) => toText(field as Bytes))
  return kind ? `${kind} ${[namespace, name].filter(Boolean).join('/')}`.trim() : undefined
}

/** Returns a string or message field, as far as it is there. Stops at a field of any other type. */
function fieldOf(message: string, number: number): string {
  for (let at = 0; at < message.length;) {
    const tag = message.charCodeAt(at++)
    if (tag % 8 !== LENGTH_DELIMITED) break
    let length = 0
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = message.charCodeAt(at++)
      length += (byte % 0x80) * scale
    }
    if (tag >> 3 === number) return message.slice(at, at + length)
    at += length
  }
  return ''
}
