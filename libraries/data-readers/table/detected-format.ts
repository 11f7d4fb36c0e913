// The detected format and dialect of a file. Shown by `tributary data inspect`; never leaves the node.

export interface DetectedFormat {
  /** CSV, JSON lines, JSON array, Excel, Parquet, Arrow, npy, npz or SQLite. */
  readonly format: string
  /** Path relative to the data set's directory; absent for a single-file data set. */
  readonly file?: string
  readonly compression?: string
  readonly encoding?: string
  readonly delimiter?: string
  readonly decimal?: string
  /** One-based; absent if `csv.header` names the columns. */
  readonly headerLine?: number
}
