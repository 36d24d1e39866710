/**
 * Reformats JSON as text, indented or compact. Numbers are never parsed, because that would round
 * 64-bit ids.
 */

const STRING = /"(?:[^"\\]|\\.)*"/y
const LITERAL = /[^\s,:[\]{}"]+/y

/** Returns undefined unless the text is a JSON object or array. */
export function indentedJson(text: string): string | undefined {
  return isStructure(text) ? written(text, '  ') : undefined
}

export function compactJson(text: string): string | undefined {
  return isStructure(text) ? written(text, '') : undefined
}

/** Returns the parse error, or undefined for valid JSON. */
export function problemWithJson(text: string): string | undefined {
  try {
    JSON.parse(text)
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

function isStructure(text: string): boolean {
  return /^\s*[[{]/.test(text) && problemWithJson(text) === undefined
}

/** `text` must be valid JSON. */
function written(text: string, step: string): string {
  const out: string[] = []
  const newline = (depth: number): string => (step === '' ? '' : `\n${step.repeat(depth)}`)
  let depth = 0
  let at = 0
  while (at < text.length) {
    const unit = text[at] ?? ''
    if (unit === '{' || unit === '[') {
      const closing = /\s*[}\]]/y
      closing.lastIndex = at + 1
      const empty = closing.exec(text)
      if (empty === null) out.push(unit, newline(++depth))
      else out.push(unit, empty[0].trim())
      at = empty === null ? at + 1 : closing.lastIndex
    } else if (unit === '}' || unit === ']') {
      out.push(newline(--depth), unit)
      at++
    } else if (unit === ',') {
      out.push(unit, newline(depth))
      at++
    } else if (unit === ':') {
      out.push(step === '' ? ':' : ': ')
      at++
    } else if (/\s/.test(unit)) at++
    else {
      const token = unit === '"' ? STRING : LITERAL
      token.lastIndex = at
      out.push(token.exec(text)?.[0] ?? '')
      at = token.lastIndex
    }
  }
  return out.join('')
}
