/** Encodes text as latin1: one byte per character. */
export function bytes(text: string): Buffer {
  return Buffer.from(text, 'latin1')
}
