/** Aligns cells by their width in a terminal, where Chinese and emoji take two columns. */

import widthOf from 'fast-string-width'

type Rows = readonly (readonly string[])[]

/** Raises `widths` to those of the cells, and returns them. A cell over `widthMax` sticks out. */
export function columnWidths(rows: Rows, widths: number[] = [], widthMax = Infinity): number[] {
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      const width = widthOf(cell)
      if (width <= widthMax) widths[column] = Math.max(widths[column] ?? 0, width)
    }
  }
  return widths
}

/** `leftShare` is the part of the padding that goes before a cell, so 1 aligns to the right. */
export function padded(row: readonly string[], widths: readonly number[], leftShare = 0): string[] {
  return row.map((cell, column) => {
    const spaces = Math.max(0, (widths[column] ?? 0) - widthOf(cell))
    const left = Math.floor(spaces * leftShare)
    return ' '.repeat(left) + cell + ' '.repeat(spaces - left)
  })
}

/** Aligns figures to the right. The last cell is a name of any width, and is left as it is. */
export function columnLines(rows: Rows): string[] {
  const widths = columnWidths(rows).slice(0, -1)
  return rows.map((row) => padded(row, widths, 1).join('  '))
}
