// Reads a data set in any supported format into float32 feature and label matrices, and enforces the size limits. The
// features are the columns that the model names, in the model's order. If it names none, all non-label columns are used
// in file order. Unused columns may contain anything. Errors leave the node, so they cite files, lines and columns by
// number. They quote only names from the manifests, never file contents.
import { redactError } from '#lib/redact-errors.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { Rows } from './table/table.ts'
import type { Limits, TableSettings } from './table/settings.ts'
import { type LabelsFrom, readDelayedLabels } from './read-delayed-labels.ts'
import { MismatchError, UnreadableError } from './table/errors.ts'
import { withReport } from './table/report.ts'
import { GroupNumbers } from './table/row-keys.ts'
import { type SampleRows, type SampleSettings, buildSamples } from './windows/samples.ts'
import { readSeries } from './windows/series.ts'
import { DataSource, type SourceSettings } from './windows/data-source.ts'

/** The numbers of the last rows that a read has seen. */
export interface LastRows {
  readonly rows: number
  /** Last row of the delayed-labels file. */
  readonly labels?: number | undefined
}

export interface TableOptions
  extends
    Omit<SourceSettings, 'labelColumns' | 'lastRow'>,
    Omit<SampleSettings, 'maximumBytes' | 'mayLackValues'>,
    Limits {
  /** The file that contains the label columns, if the labels are stored separately. */
  readonly labelsFrom?: LabelsFrom | undefined
  /** To reproduce an earlier read, pass its `ends`. Rows appended since then are ignored. */
  readonly ends?: LastRows | undefined
  /** Receives the rows before they are converted to samples. */
  readonly onRows?: ((rows: Rows) => void) | undefined
}

export interface Table extends SampleRows {
  readonly ends?: LastRows
  /** Number of rows that were read, before conversion to samples. */
  readonly rowsRead: number
  readonly path: string
  readonly labelColumns: readonly string[]
  /** Number of declared classes; 0 for numeric labels. */
  readonly classes: number
}

/** @param path a file, or a directory with a glob pattern, such as /data/counts-*.csv */
export async function readTable(
  path: string,
  labelColumns: readonly string[],
  { maximumBytes, maximumRows, labelsFrom, ends, onRows, ...model }: TableOptions,
): Promise<Table> {
  const createSource = (file: string): DataSource =>
    new DataSource(file, { maximumBytes, maximumRows }, describeError)
  // Both files must map a device to the same group number.
  const settings = { ...model, labelColumns, maximumBytes, groupNumbers: labelsFrom && new GroupNumbers() }
  let file = path
  try {
    const rowSettings = { ...settings, lastRow: ends?.rows, ...(labelsFrom && { labelColumns: [] }) }
    const { rows, isPivoted } = await readSeries(createSource(path), rowSettings)
    const delayed =
      labelsFrom &&
      (await readDelayedLabels(
        labelsFrom,
        path,
        { ...settings, lastRow: ends?.labels },
        async (labelsPath, settings) => {
          file = labelsPath
          return (await createSource(labelsPath).read({ ...settings, longForm: undefined })).table
        },
      ))
    file = path
    onRows?.(rows)
    const forSamples = { ...settings, mayLackValues: isPivoted || model.collected }
    return {
      ...{ path, labelColumns, classes: countClasses(model), rowsRead: rows.rows },
      ends: { rows: rows.lastRow ?? rows.rows, ...(delayed && { labels: delayed.lastRow }) },
      ...buildSamples(delayed ? withReport(rows, delayed.report) : rows, forSamples, delayed?.labels),
    }
  } catch (error) {
    const reason = error instanceof MismatchError ? 'DatasetMismatch' : 'DatasetUnreadable'
    throw new TrainingFailure(reason, `data set ${file}: ${describeError(error)}`)
  }
}

function countClasses({
  labelClasses,
  labelLimits,
}: SampleSettings & Pick<TableSettings, 'labelClasses'>): number {
  return labelLimits ? labelLimits.length + 1 : (labelClasses?.length ?? 0)
}

function describeError(error: unknown): string {
  return error instanceof UnreadableError || error instanceof MismatchError
    ? error.message
    : redactError(error)
}
