/** `-w table`: centred headings above right-aligned cells. */

import { columnWidths, padded } from './columns.ts'

export interface Table {
  readonly headings: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

export function tableLines({ headings, rows: given }: Table): string[] {
  const rows = given.map((row) => row.map((cell) => cell.trim()))
  const widths = columnWidths([headings, ...rows])
  const border = (left: string, middle: string, right: string): string =>
    left + widths.map((width) => '─'.repeat(width + 2)).join(middle) + right
  const line = (cells: readonly string[], leftShare: number): string =>
    `│ ${padded(cells, widths, leftShare).join(' │ ')} │`
  const body = rows.length === 0 ? [] : [border('├', '┼', '┤'), ...rows.map((row) => line(row, 1))]
  return [border('┌', '┬', '┐'), line(headings, 0.5), ...body, border('└', '┴', '┘')]
}
