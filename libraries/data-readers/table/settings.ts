// Reader settings from the manifests: the model's columns, and file properties that cannot be auto-detected.
import type { Delimiter } from './parse-cell.ts'
import type { RowKeySettings } from './row-keys.ts'
import type { DecimalMark } from './decimal-marks.ts'
import type { ReadingRules } from '../readings/rules.ts'
import type { CalendarSettings } from '../time/calendar.ts'

export interface ListPadding {
  readonly size: number
  /** Fills a feature's list. Default: NaN, which the model replaces. A label's list gets an ignored label. */
  readonly value?: number | undefined
  /** Names a feature that is 1 for each value of the list and 0 for its padding. The file need not have it. */
  readonly mask?: string | undefined
  /** Whether a longer list is cut. By default it makes the file invalid. */
  readonly cut?: boolean | undefined
}

export interface ColumnRules extends ReadingRules {
  readonly unit?: string | undefined
  /** Cells that are read as other values. */
  readonly values?: readonly { readonly text: string; readonly value: string | number }[] | undefined
  readonly scale?: number | undefined
  readonly offset?: number | undefined
  /** Whether a value that is not among the column's categories or classes is invalid, or a bad reading. */
  readonly whenUnknown?: 'Refuse' | 'Missing' | undefined
}

/** How the rows of files are prepared like a sensor's readings. */
export interface Preparation {
  readonly columns?: readonly ColumnRules[] | undefined
  readonly stepSeconds?: number | undefined
  /** Whether steps without any reading get rows. Default: true. */
  readonly fillSteps?: boolean | undefined
  /** Whether the rows are sensor readings, which a collector has already prepared. */
  readonly collected?: boolean | undefined
}

export interface ModelColumns extends RowKeySettings, Preparation {
  readonly labelColumns: readonly string[]
  /** The one of `labelColumns` that holds sample weights. See weights.ts. */
  readonly weightColumn?: string | undefined
  /** In model input order. Default: every non-label column. */
  readonly featureColumns?: readonly string[] | undefined
  /** Features that are derived from the time. Only `readSeries` knows them. */
  readonly calendar?: CalendarSettings | undefined
  /** Feature columns that may have missing values, which are read as NaN. */
  readonly optionalColumns?: readonly string[] | undefined
  /** Category names of each categorical feature, index 0 first. */
  readonly featureCategories?: Readonly<Record<string, readonly string[]>> | undefined
  /** The feature and label columns whose lists are padded. */
  readonly padding?: Readonly<Record<string, ListPadding>> | undefined
  /** Class names in the label columns, class 0 first. Default: labels are numeric. */
  readonly labelClasses?: readonly string[] | undefined
  /** Label values that are valid even if they are not among `labelClasses`. */
  readonly ignoredLabels?: readonly number[] | undefined
  /** Reads a value that is not among its column's categories as the index after the last category. */
  readonly otherCategory?: boolean | undefined
  /** Reads any invalid cell of an optional feature as missing, so that its row keeps its place. */
  readonly keepsInvalidCells?: boolean | undefined
  /** Columns or arrays that are not default features. The file need not have them. */
  readonly unusedColumns?: readonly string[] | undefined
  /** Maps column names in the file to names in the manifests. */
  readonly rename?: Readonly<Record<string, string>> | undefined
  /** Partition keys. A file column that has a key's name is a feature only if the model names that column. */
  readonly partitionColumns?: readonly string[] | undefined
}

/** Absent settings are auto-detected. */
export interface CsvSettings {
  readonly delimiter?: Delimiter | undefined
  readonly decimal?: DecimalMark | undefined
  /** A TextDecoder encoding label. */
  readonly encoding?: string | undefined
  /** One-based numbers of lines to skip. */
  readonly skipLines?: readonly number[] | undefined
  /** Prefix of comment lines. */
  readonly comment?: string | undefined
  /** Column names for a file without a header. */
  readonly header?: readonly string[] | undefined
}

export interface TableSettings extends ModelColumns {
  /** See DatasetConfiguration. */
  readonly onlyFiles?: string | undefined
  readonly csv?: CsvSettings | undefined
  /** The table to read if the database has several. */
  readonly sqlite?: { readonly table: string } | undefined
  /** The sheet to read if the workbook has several. */
  readonly sheet?: string | undefined
  /** Additional strings and numbers that mark a missing value. */
  readonly missing?: readonly (string | number)[] | undefined
  /**
   * For local commands that answer every row. A row that would be skipped, or would make the file invalid, then stays
   * in the table and is listed in `badRows`. Its invalid values are NaN. Comments and the totals that a workbook declares are still not rows.
   */
  readonly keepsBadRows?: boolean | undefined
  /** Whether the files may still be written to (`reread: EachRound`). */
  readonly grows?: boolean | undefined
  /** Rows after this row number are ignored. To reproduce an earlier read, pass that read's `lastRow`. */
  readonly lastRow?: number | undefined
  /** Turns each JSON object into the objects that are read as rows. */
  readonly toRows?: ((object: object) => object[]) | undefined
  /** Called with a typed file's column names, which must not leave the node. */
  readonly onColumns?: ((names: readonly string[]) => void) | undefined
  /** The same for the header of a CSV file, with the number of its line. */
  readonly onHeader?: ((names: readonly string[], line: number) => void) | undefined
}

export interface Limits {
  /** Limits each file's decompressed size and the size of the combined table. */
  readonly maximumBytes: number
  /** Limits the total number of rows across all files. */
  readonly maximumRows: number
}
