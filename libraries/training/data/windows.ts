// Layout of a window's rows within a sample. Shared by the operator, the hub, training pods and agents.

export interface WindowShape {
  readonly rows: number
  /** RowsFirst is [rows, columns] (row-major). ColumnsFirst is [columns, rows]. */
  readonly order: 'RowsFirst' | 'ColumnsFirst'
}

/** Maps an index within a sample to its column. Without a window, a sample is a single row. */
export function getColumnIndex(index: number, columns: number, window?: WindowShape): number {
  if (!window) return index
  return window.order === 'RowsFirst' ? index % columns : Math.floor(index / window.rows)
}

/** Returns the column and the lag of each value in a sample. The lag is the distance from the last row. */
export function listWindowValues<T>(
  columns: readonly T[],
  window: WindowShape,
): { column: T; before: number }[] {
  const { length } = columns
  return Array.from({ length: length * window.rows }, (_, index) => {
    const row = window.order === 'RowsFirst' ? Math.floor(index / length) : index % window.rows
    return { column: columns[getColumnIndex(index, length, window)] as T, before: window.rows - 1 - row }
  })
}

/** Formats a lagged column: speed[0] is the last row, and speed[-9] is nine rows earlier. */
export function formatValueName(column: string, before: number): string {
  return `${column}[${-before}]`
}
