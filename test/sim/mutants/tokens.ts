/**
 * Splits TypeScript into tokens, without comments, white space and commas. It also reads fragments
 * that no parser accepts, such as `if (a < b) {`.
 */

export interface Token {
  /**
   * - `name`: a variable or a `#private` member, which can be renamed without a change elsewhere.
   * - `message`: a template, or a string with a space in it.
   * - `fixed`: a keyword, property, operator, number or other string.
   */
  readonly kind: 'name' | 'message' | 'fixed'
  readonly text: string
  readonly start: number
  readonly end: number
  /** Set for the variable in `{ key }`, which is read as `{ key: key }`. */
  readonly isShorthand?: boolean
}

const TOKEN =
  /\/\/.*|\/\*[^]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`|#?[\w$]+|\.{3}|\S/g

const KEYWORDS = new Set(
  `as async await boolean break case catch const continue default else false for function if in
  instanceof let new null number of return string switch this throw true try typeof undefined
  unknown void while`.split(/\s+/),
)

export function tokenize(code: string): Token[] {
  const words = [...code.matchAll(TOKEN)].filter(([text]) => !/^\/[/*]/.test(text))
  const brackets: string[] = []
  return words.flatMap(({ 0: text, index: start }, i): Token[] => {
    if (text === ',') return []
    if ('([{'.includes(text)) brackets.push(text)
    if (')]}'.includes(text)) brackets.pop()
    const token = { kind: 'fixed', text, start, end: start + text.length } as const
    if (/^`|^['"].* /.test(text)) return [{ ...token, kind: 'message' }]
    if (text.startsWith('#')) return [{ ...token, kind: 'name' }]

    const before = words[i - 1]?.[0]
    const after = words[i + 1]?.[0]
    if (before === '.' || !isVariable(text)) return [token]
    const startsProperty = (brackets.at(-1) ?? '{') === '{' && (before === '{' || before === ',')
    if (after === ':' && (startsProperty || before === undefined)) return [token]
    if (startsProperty && (after === ',' || after === '}')) {
      return [token, { ...token, text: ':' }, { ...token, kind: 'name', isShorthand: true }]
    }
    return [{ ...token, kind: 'name' }]
  })
}

function isVariable(word: string): boolean {
  const isBuiltIn = /^[A-Z]/.test(word) && word in globalThis
  return /^[A-Za-z_$]/.test(word) && !KEYWORDS.has(word) && !isBuiltIn
}
