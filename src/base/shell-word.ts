/** Quotes words for the commands that messages advise. */

/** The text must be printable. A leading `=` is quoted, because zsh would expand it. */
export function shellWord(text: string): string {
  return /^(?!=)[\w/.,:@%+=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}
