/** Makes text safe to show in a message or a terminal. */

/** Quotes a value for a one-line message. */
export function quoted(text: string): string {
  return `"${visible(text.replaceAll(/(?:[ \t\n]|\r\n)+/g, ' '))}"`
}

/** Characters that a terminal hides, or shows as a plain space. */
const INVISIBLE = /(?![ \t\n]|\r\n)[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]/gu

/** Writes invisible characters as `<U+200B>`. */
export function visible(text: string): string {
  return text.replaceAll(INVISIBLE, codePointText)
}

/** Like `visible`, for a name that must stay on its line. */
export function visibleName(text: string): string {
  return visible(text.replaceAll(/[\t\r\n]/g, codePointText))
}

/** Characters that a terminal acts on. The surrogates stand for the raw bytes 0x80 to 0x9F. */
const CONTROL = /[\p{Cc}\udc80-\udc9f\p{Bidi_Control}\p{Zl}\p{Zp}]/gu

export function hasControls(text: string): boolean {
  return text.search(CONTROL) !== -1
}

/** Like `visible`, but only for control characters. Keeps tabs and line breaks. */
export function harmless(text: string): string {
  return text.replaceAll(CONTROL, (character, at: number) =>
    /^(?:[\t\n]|\r\n)/.test(text.slice(at, at + 2)) ? character : codePointText(character),
  )
}

/** Escapes the control characters that `JSON.stringify` lets through. The data stays the same. */
export function harmlessJson(json: string): string {
  return json.replaceAll(CONTROL, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function codePointText(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase()
  return `<U+${code.padStart(4, '0')}>`
}

/** Names the first invisible character without showing the text, which may be a secret. */
export function invisibleIn(text: string): string | undefined {
  const [found] = text.matchAll(INVISIBLE)
  return found && `an invisible character, ${visible(found[0])}, at position ${found.index + 1}`
}
