// The scanner's description of a CSV file's columns and dialect.

/** Where the scanner writes a column's values. */
export interface Destination {
  readonly part: 'features' | 'labels' | 'nowhere'
  /** Index within the row's features or labels. */
  readonly place: number
  /** Maps class names to indices. Absent for numeric columns. */
  readonly classes?: ReadonlyMap<string, number> | undefined
  readonly isOptional?: boolean | undefined
  /** Markers such as NaN then differ from empty cells, and take the slow path. */
  readonly hasRules?: boolean | undefined
  /** For key columns: consumes the cell's text and returns whether it is valid. */
  readonly consume?: (text: string) => boolean
}

export interface ScannerConfig {
  readonly columns: readonly Destination[]
  readonly delimiter: number
  readonly decimal: number
  readonly quotedDecimals: readonly number[]
  /** The first byte of a comment line. */
  readonly comment?: number | undefined
  /** Whether the labels starting at `first` include a missing-value marker, which requires the slow path. */
  readonly lacksLabel?: ((values: Float32Array, first: number) => boolean) | undefined
}
