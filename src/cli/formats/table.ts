/** `-w table`: centred headings above right-aligned cells. */

export interface Table {
  readonly headings: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

/** Characters that take two columns of a terminal: East Asian scripts and emoji. */
const WIDE =
  /^[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}\p{Emoji_Presentation}]|\ufe0f/u

export function tableLines({ headings, rows: given }: Table): string[] {
  const rows = given.map((row) => row.map((cell) => cell.trim()))
  const widths = headings.map((heading, column) => {
    return Math.max(heading.length, ...rows.map((row) => widthOf(row[column] ?? '')))
  })
  const border = (left: string, middle: string, right: string): string =>
    left + widths.map((width) => '─'.repeat(width + 2)).join(middle) + right
  const line = (cells: readonly string[], leftShare: number): string => {
    const padded = cells.map((cell, column) => {
      const spaces = (widths[column] ?? 0) - widthOf(cell)
      const left = Math.floor(spaces * leftShare)
      return ' '.repeat(left) + cell + ' '.repeat(spaces - left)
    })
    return `│ ${padded.join(' │ ')} │`
  }
  const body = rows.length === 0 ? [] : [border('├', '┼', '┤'), ...rows.map((row) => line(row, 1))]
  return [border('┌', '┬', '┐'), line(headings, 0.5), ...body, border('└', '┴', '┘')]
}

function widthOf(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length
  const characters = [...new Intl.Segmenter().segment(text)]
  return characters.reduce((width, { segment }) => width + (WIDE.test(segment) ? 2 : 1), 0)
}
