/**
 * The message that says why a write was made. It travels in the call's metadata, because etcd's
 * requests have no field for it. The text is percent-encoded there, so it may hold any character.
 */

export const MESSAGE_HEADER = 'quorate-message'
/** In characters, so that every language gets the same length. */
export const MESSAGE_MAX = 200

/** Returns the reason why a text cannot be a message. */
export function problemWithMessage(text: string): string | undefined {
  if (/\p{Cs}/u.test(text)) return 'the message is not valid UTF-8'
  const { length } = Array.from(text)
  if (length <= MESSAGE_MAX) return undefined
  return `the message has ${length} characters; shorten it to ${MESSAGE_MAX}`
}

export function messageMetadata(text: string): Record<string, string> {
  return text === '' ? {} : { [MESSAGE_HEADER]: encodeURIComponent(text) }
}

/** Returns '' for a call without the header, and undefined if the header is invalid. */
export function messageIn(header: string | undefined): string | undefined {
  if (header === undefined) return ''
  if (/[^ -~]/.test(header)) return undefined
  try {
    const text = decodeURIComponent(header)
    return problemWithMessage(text) === undefined ? text : undefined
  } catch {
    return undefined
  }
}
