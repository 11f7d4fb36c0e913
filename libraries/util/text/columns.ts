/** Pads each cell to the width of its column, and returns one line per row. The first row sets the number of columns. */
export function padColumns(
  rows: readonly (readonly string[])[],
  gap: number,
  isRightAligned: (column: number, row: number) => boolean = () => false,
): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)))
  const pad = (cell: string, column: number, row: number): string =>
    isRightAligned(column, row) ? cell.padStart(widths[column] ?? 0) : cell.padEnd(widths[column] ?? 0)
  return rows.map((cells, row) =>
    cells
      .map((cell, column) => pad(cell, column, row))
      .join(' '.repeat(gap))
      .trimEnd(),
  )
}
