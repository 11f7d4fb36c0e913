// A list of encoded images or recordings with their labels. Folders and camera frames implement it.
import type { SkipReason, Skipped } from '#federation/wire/reports/skipped.ts'

import type { FeatureTable } from '../named-inputs.ts'
import type { Note } from '../table/notes.ts'
import { pickRows } from '../windows/select.ts'
import type { MaskColors } from '../media/mask.ts'

export interface EncodedFile {
  readonly bytes: Uint8Array
  /** The encoded mask, if the list has masks. */
  readonly mask?: Uint8Array
}

/** Why a listed file has no content. */
export type ReadFailure = 'deletedFile' | 'unreadableFile' | 'oversizedFile' | 'brokenFile'

/** Receives the name of each skipped file, so only a local command may pass one. */
export type OnSkip = (name: string, reason: SkipReason, detail?: string) => void

/** The order must depend only on the files, not on the file system. */
export interface EncodedFiles {
  /** Names the data set in messages. It comes from the manifests, not from the data. */
  readonly path: string
  readonly count: number
  /** One name per label value. Empty if the files have masks or no labels. */
  readonly labelColumns: readonly string[]
  /** `labelColumns.length` class indices or numbers per file. NaN is an ignored label. */
  readonly labels: Float32Array
  /** One positive sample weight per file. */
  readonly weights?: Float32Array | undefined
  /** The id of each file's group, if the data set has `groupBy`. */
  readonly groups?: Float64Array | undefined
  /** The columns of the label table that the model takes besides the file, with one row per file. */
  readonly columns?: FeatureTable | undefined
  /** For delayed labels: see MatchedLabels. */
  readonly labelRows?: Float64Array | undefined
  /** For delayed labels: see MatchedLabels. In Unix seconds. */
  readonly labelTimes?: Float64Array | undefined
  readonly hasMasks?: boolean
  readonly colors?: MaskColors | undefined
  /** Unix seconds per file. With times, a Tail split holds out the newest files. */
  readonly times?: Float64Array | undefined
  /** How far a growing store was read. A restarted round passes it to the function that made this list. */
  readonly ends?: { readonly rows: number; readonly labels?: number | undefined } | undefined
  /** Counts the entries that are not in the list. */
  readonly skipped: Skipped
  readonly notes: readonly Note[]
  /** Unique and stable. Names are data: they must not reach a report, an error or a log. */
  getName(index: number): string
  /** A number that changes whenever the content under this name does. A constant will do for immutable files. */
  getStamp(index: number): number
  /** Never throws. The caller owns the bytes. */
  read(index: number): EncodedFile | ReadFailure | Promise<EncodedFile | ReadFailure>
}

/** Returns a view of some files, such as the share of a simulated node. It reports nothing as skipped. */
export function selectFiles(files: EncodedFiles, indices: Uint32Array): EncodedFiles {
  const { path, count, labelColumns, labels, labelRows, hasMasks = false, times } = files
  const locate = (index: number): number => indices[index] as number
  return {
    path,
    labelColumns,
    hasMasks,
    colors: files.colors,
    count: indices.length,
    skipped: {},
    notes: [],
    labels: pickRows(labels, count, indices),
    weights: files.weights && pickRows(files.weights, count, indices),
    groups: files.groups && pickRows(files.groups, count, indices),
    columns: files.columns && selectColumns(files.columns, indices),
    labelRows: labelRows && pickRows(labelRows, count, indices),
    labelTimes: files.labelTimes && pickRows(files.labelTimes, count, indices),
    times: times && Float64Array.from(indices, (index) => times[index] as number),
    getName: (index) => files.getName(locate(index)),
    getStamp: (index) => files.getStamp(locate(index)),
    read: (index) => files.read(locate(index)),
  }
}

export function selectColumns(table: FeatureTable, rows: Uint32Array): FeatureTable {
  return { ...table, rows: rows.length, features: pickRows(table.features, table.rows, rows) }
}
