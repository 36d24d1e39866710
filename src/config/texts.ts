/** Parses the text of settings, and formats it for messages. */

/** Splits a list at commas or line breaks. */
export function listItems(text: string): readonly string[] {
  return text.trim().split(/\s*[,\n]\s*/)
}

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

/** Detects a list of addresses that the shell has split at a space: `--endpoints a:1, b:2`. */
export function splitListProblem(flag: string, value: string, next = ''): string | undefined {
  const isSplit = value.endsWith(',') ? /^[^-].*:(?:\/\/|\d)/.test(next) : /^,(?:$|.*:)/.test(next)
  if (!isSplit || !value.includes(':')) return undefined
  return `the list of ${flag} has a space between ${quoted(value)} and ${quoted(next)}: remove it`
}

const INTEGER = /^([+-]?)(0x(?:_?[\da-f])+|0b(?:_?[01])+|0o?(?:_?[0-7])+|\d(?:_?\d)*)$/i

/** Reads Go's forms: `0x1f`, `0o17`, `017`, `0b11`, `1_000`, `+1`. `08`, which Go refuses, is 8. */
export function parseInteger(text: string): number | undefined {
  const [, sign, digits] = INTEGER.exec(text) ?? []
  if (digits === undefined) return undefined
  const size = Number(digits.replaceAll('_', '').replace(/^0(?=[0-7]+$)/, '0o'))
  return sign === '-' ? 0 - size : size
}

const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i?))?b?$/i
const PREFIXES = 'kmgt'

/** Accepts bytes, or a unit as Kubernetes and Go write it: 512Mi, 512MiB, 2G. */
export function parseSize(text: string): number | undefined {
  const [, amount, prefix, binary] = SIZE.exec(text) ?? []
  if (amount === undefined) return undefined
  const power = prefix === undefined ? 0 : PREFIXES.indexOf(prefix.toLowerCase()) + 1
  return Math.floor(Number(amount) * (binary ? 1024 : 1000) ** power)
}

/** Accepts the same spellings as Go. */
export function parseBoolean(value: string): boolean | undefined {
  if (/^(1|t|T|true|TRUE|True)$/.test(value)) return true
  if (/^(0|f|F|false|FALSE|False)$/.test(value)) return false
  return undefined
}
