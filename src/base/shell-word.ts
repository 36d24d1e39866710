/** Quotes words for the commands that messages advise. */

/** The text must be printable. */
export function shellWord(text: string): string {
  return /^[\w/.,:@%+=-]+$/.test(text) ? text : singleQuoted(text)
}

export function singleQuoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}
