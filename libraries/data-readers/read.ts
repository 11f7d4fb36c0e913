// Reads a data set in any supported format into float32 feature and label matrices, and enforces the size limits. The
// features are the columns that the model names, in the model's order. If it names none, all non-label columns are used
// in file order. Unused columns may contain anything. Errors leave the node, so they cite files, lines and columns by
// number. They quote only names from the manifests, never file contents.
import { DatasetFailure } from './dataset-failure.ts'
import { type LocatedInput, locateInputs, type NamedInputs } from './locate-inputs.ts'
import { assertUnitProtectable } from './row-protection.ts'
import { expandArrays, inferArrayShape } from './table/arrays.ts'
import { quote } from './table/diagnosis.ts'
import type { Rows } from './table/table.ts'
import { listNamedColumns } from './table/match-columns.ts'
import type { Limits, ModelColumns } from './table/settings.ts'
import {
  checkMinRows,
  getLabelsPath,
  type LabelsFrom,
  type LogMatches,
  readDelayedLabels,
} from './read-delayed-labels.ts'
import { getPlaces, MismatchError, describeError } from './table/errors.ts'
import { withReport } from './table/report.ts'
import type { ProtectedUnit } from './table/row-keys.ts'
import { takeWeights, withWeightColumn } from './table/weights.ts'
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
    Omit<SampleSettings, 'maximumBytes' | 'mayLackValues' | 'groupIds' | 'personIds' | 'longForm'>,
    Limits {
  /** The model takes no labels. The label columns are then neither read nor used as default features. */
  readonly unlabeled?: boolean | undefined
  /** The model scales its labels. */
  readonly scaledLabels?: boolean | undefined
  /** Declared number of elements of named features. */
  readonly featureSizes?: Readonly<Record<string, number>> | undefined
  readonly inputs?: NamedInputs | undefined
  /** The file that contains the label columns, if the labels are stored separately. */
  readonly labelsFrom?: LabelsFrom | undefined
  /** To reproduce an earlier read, pass its `ends`. Rows appended since then are ignored. */
  readonly ends?: LastRows | undefined
  /** Receives the rows before they are converted to samples. */
  readonly onRows?: ((rows: Rows) => void) | undefined
  /** Receives what becomes of the rows of `labelsFrom`. It is complete when the read has ended. */
  readonly onMatches?: ((matches: LogMatches) => void) | undefined
}

export interface SampleTable extends SampleRows {
  readonly ends?: LastRows
  /** Number of rows that were read, before conversion to samples. */
  readonly rowsRead: number
  readonly path: string
  /** One name per label value, so arrays and steps are expanded. Empty if the model takes no labels. */
  readonly labelColumns: readonly string[]
  /** Shape of a sample's label, if it has several steps. */
  readonly labelShape?: readonly number[]
  readonly scaledLabels?: boolean
  /** Number of values per row in each named feature. Absent unless one of them is an array. */
  readonly featureSizes?: readonly number[]
  /** For a model with several named inputs. `window` is then the longest one, in the order RowsFirst. */
  readonly inputs?: readonly LocatedInput[]
  /** Whether a random split holds out whole groups. */
  readonly splitsGroups?: true
  /** The unit for which the rows were read. */
  readonly protectedUnit?: ProtectedUnit
  /** Number of declared classes; 0 for numeric labels. */
  readonly classes: number
}

/** @param path a file, or a directory with a glob pattern, such as /data/counts-*.csv */
export async function readTable(
  path: string,
  labelColumns: readonly string[],
  options: TableOptions,
): Promise<SampleTable> {
  assertUnitProtectable(options)
  if (!options.unlabeled) return await readSamples(path, labelColumns, options)
  const noLabels = { labelsFrom: undefined, ahead: undefined, steps: undefined }
  return await readSamples(path, [], { ...options, ...noLabels, unusedColumns: labelColumns })
}

async function readSamples(
  path: string,
  labelColumns: readonly string[],
  { maximumBytes, maximumRows, labelsFrom, ends, onRows, onMatches, ...model }: TableOptions,
): Promise<SampleTable> {
  const settings = { ...model, labelColumns, maximumBytes }
  let file = path
  try {
    const ownLabels = withWeightColumn(labelsFrom ? [] : labelColumns, model.weightColumn)
    const source = new DataSource(path, { maximumBytes, maximumRows }, describeError)
    const {
      rows: read,
      mayLackValues,
      groupIds,
      personIds,
      listGroups,
    } = await readSeries(source, {
      ...settings,
      lastRow: ends?.rows,
      labelColumns: ownLabels,
      joinsByGroup: Boolean(labelsFrom),
    })
    const rows = takeWeights(read, 'labels', model.weightColumn)
    if (labelsFrom) file = getLabelsPath(labelsFrom, path)
    const delayed =
      labelsFrom &&
      (await readDelayedLabels(
        labelsFrom,
        path,
        { ...settings, maximumRows, lastRow: ends?.labels },
        listGroups(),
      ))
    file = path
    if (delayed) onMatches?.(delayed.matches)
    onRows?.(rows)
    checkPadded(rows, settings)
    const forSamples = { ...settings, groupIds, personIds, mayLackValues }
    const samples = buildSamples(
      delayed ? withReport(rows, delayed.report) : rows,
      forSamples,
      delayed?.labels,
    )
    if (delayed) checkMinRows(labelsFrom, delayed.labels)
    return {
      path,
      classes: countClasses(model),
      rowsRead: rows.rows,
      ...describeLabels(expandArrays(labelColumns, rows.arrays), model),
      ...measureFeatures(rows, model),
      ...(model.splitsGroups && { splitsGroups: true }),
      ...(model.protectedUnit && { protectedUnit: model.protectedUnit }),
      ends: { rows: rows.lastRow ?? rows.rows, ...(delayed && { labels: delayed.lastRow }) },
      ...samples,
    }
  } catch (error) {
    throw toFailure(error, file, file === labelsFrom?.table?.path)
  }
}

/** Commands show the problem under the path of the samples, so it must say if it is about another table. */
function toFailure(error: unknown, file: string, isLog: boolean): DatasetFailure {
  const reason = error instanceof MismatchError ? 'DatasetMismatch' : 'DatasetUnreadable'
  const prefix = isLog ? 'in the table that outputs.later names: ' : ''
  return new DatasetFailure(reason, file, prefix + describeError(error), getPlaces(error))
}

function describeLabels(
  columns: readonly string[],
  { ahead = 0, steps = 1, scaledLabels }: Pick<TableOptions, 'ahead' | 'steps' | 'scaledLabels'>,
): Pick<SampleTable, 'labelColumns' | 'labelShape' | 'scaledLabels'> {
  const scaled = scaledLabels && { scaledLabels }
  if (steps === 1) return { labelColumns: columns, ...scaled }
  const named = Array.from({ length: steps }, (_, step) => columns.map((name) => `${name}[+${ahead + step}]`))
  const labelShape = [steps, ...(inferArrayShape(columns) ?? [columns.length])]
  return { labelColumns: named.flat(), labelShape, ...scaled }
}

/** A format without lists is accepted only if its arrays already have the size. */
function checkPadded({ arrays }: Rows, settings: ModelColumns): void {
  for (const name of listNamedColumns(settings)) {
    const found = arrays?.get(name)?.length ?? 1
    const size = settings.padding?.[name]?.size
    if (size === undefined || found === size) continue
    throw new MismatchError(
      `column ${quote(name)} has padding.size ${size}, but holds no lists to pad; store them as JSON lines, Parquet or Arrow`,
    )
  }
}

/** Throws if a feature's size differs from the declared one, because scales would then apply to the wrong values. */
export function measureFeatures(
  { arrays }: Rows,
  {
    featureColumns = [],
    featureSizes = {},
    inputs,
  }: Pick<TableOptions, 'featureColumns' | 'featureSizes' | 'inputs'>,
): Pick<SampleTable, 'featureSizes' | 'inputs'> {
  const getSize = (name: string): number => arrays?.get(name)?.length ?? 1
  for (const [name, size] of Object.entries(featureSizes)) {
    if (getSize(name) === size) continue
    throw new MismatchError(
      `column ${quote(name)} has ${getSize(name)} values in each row, but its size in the EdgeModel's inputs is ${size}`,
    )
  }
  return {
    ...(featureColumns.some((name) => arrays?.has(name)) && { featureSizes: featureColumns.map(getSize) }),
    ...(inputs && { inputs: locateInputs(inputs, featureColumns, getSize) }),
  }
}

function countClasses({ labelClasses, labelLimits }: SampleSettings): number {
  return labelLimits ? labelLimits.length + 1 : (labelClasses?.length ?? 0)
}
