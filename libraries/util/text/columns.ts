import stringWidth from 'string-width'

/**
 * Pads each cell to the width of its column, and returns one line per row. The first row sets the number of columns.
 * Widths are those on a terminal, where a Chinese character takes two places and a combining accent takes none.
 */
export function padColumns(
  rows: readonly (readonly string[])[],
  gap: number,
  isRightAligned: (column: number, row: number) => boolean = () => false,
): string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => stringWidth(row[column] ?? ''))),
  )
  const pad = (cell: string, column: number, row: number): string => {
    const padding = ' '.repeat(Math.max(0, (widths[column] ?? 0) - stringWidth(cell)))
    return isRightAligned(column, row) ? padding + cell : cell + padding
  }
  return rows.map((cells, row) =>
    cells
      .map((cell, column) => pad(cell, column, row))
      .join(' '.repeat(gap))
      .trimEnd(),
  )
}
