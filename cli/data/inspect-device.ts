// Reads one device's data as a training pod would. The result contains cell values and must stay on this machine.
import { resolve } from 'node:path'
import { getSeed } from '#crds/federated-round/spec-access.ts'
import { DatasetFailure } from '#data-readers/dataset-failure.ts'
import { type Dataset, fitToModel, readDataset } from '#data-readers/dataset.ts'
import { type DatasetConfiguration, readDatasetConfiguration } from '#data-readers/configuration.ts'
import { arrangeInputs } from '#data-readers/named-inputs.ts'
import { divideTable } from '#data-readers/table-set.ts'
import { getNoteTexts } from '#data-readers/table/notes.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { DetectedFormat } from '#data-readers/table/detected-format.ts'
import { dropPandasIndex } from '#data-readers/table/pandas-index.ts'
import type { Rows } from '#data-readers/table/table.ts'
import type { Skipped } from '#federation/wire/reports/skipped.ts'
import { resolveDatasetPath, resolveLabelsPath } from '#local/device-data.ts'
import type { Signs } from '#simulation/signs/signs.ts'
import { resolveErrorLocations } from './places.ts'
import type { Target } from './plan.ts'
import {
  type ClassCount,
  type Column,
  type Example,
  countClasses,
  describeColumns,
  explainInputs,
  explainLabel,
  findTimeRange,
  takeExamples,
} from './summary.ts'
import { withLabelsPath } from '#operator/federated-round/training-pod/profile-config.ts'

export interface Inspection {
  readonly name: string
  readonly dataset: string
  readonly model: string | null
  readonly files: readonly DetectedFormat[]
  readonly timeFormat: string | null
  /** Time zone applied to timestamps without a UTC offset. */
  readonly timeZone: string | null
  /** Timestamps of the oldest and newest rows. */
  readonly timeRange: readonly [string, string] | null
  /** Row count, excluding skipped rows. For long-format data, the number of timestamps that have a value. */
  readonly rows: number
  readonly columns: readonly Column[]
  /** What each model input takes. Absent unless there are several, or lists are padded. */
  readonly inputs?: readonly string[]
  /** How the label is derived from the label columns. */
  readonly label: readonly string[]
  readonly samples: number
  /** Number of held-out samples. Null unless the folder has both a FederatedRound and a model. */
  readonly heldOut: number | null
  /** Null if the labels are not classes. */
  readonly classes: readonly ClassCount[] | null
  readonly skipped: Skipped
  /** Locations of the first few skipped lines, grouped by file and by reason. */
  readonly skippedAt: readonly string[]
  readonly notes: readonly string[]
  readonly error: string | null
  /** Shows what the file, line and column numbers in the error message refer to. */
  readonly errorAt: readonly string[]
  readonly examples: readonly Example[]
}

const EMPTY_INSPECTION = {
  files: [],
  timeFormat: null,
  rows: 0,
  columns: [],
  samples: 0,
  heldOut: null,
  classes: null,
  label: [],
  timeZone: null,
  timeRange: null,
  skipped: {},
  skippedAt: [],
  notes: [],
  error: null,
  errorAt: [],
  examples: [],
} as const

/** Includes up to `examples` samples. If the data is rejected, the result still contains everything read so far. */
export async function inspectDevice(target: Target, examples: number, signs?: Signs): Promise<Inspection> {
  const { device: name, datasetName: dataset, model } = target
  let inspection: Inspection = {
    name,
    dataset,
    model: model?.metadata.name ?? null,
    ...EMPTY_INSPECTION,
    ...explainInputs(target),
  }
  let configuration: DatasetConfiguration | undefined
  try {
    configuration = buildDatasetConfig(target)
    inspection = { ...inspection, timeZone: configuration.time?.timeZone ?? null }
    let read: Rows | undefined
    const data = await readDeviceData(configuration, target, (rows) => {
      read = rows
      inspection = {
        ...inspection,
        ...describeReading(rows),
        rows: rows.rows,
        timeRange: findTimeRange(rows),
        columns: describeColumns(rows, target.dataset),
      }
    })
    if (read) signs?.add({ node: name, dataset: target.dataset, rows: read, samples: data })
    inspection = {
      ...inspection,
      ...describeReading(data),
      // Omit the pandas index column if the reader dropped it.
      columns: inspection.columns.slice(
        Number(inspection.columns[0]?.name === '' && !data.window && data.featureColumns[0] !== ''),
      ),
      label: explainLabel(data, target),
      samples: data.rows,
      classes: countClasses(data, target),
      examples: takeExamples(
        target.training ? arrangeInputs(data, target.training.manifest.input).table : data,
        examples,
        target.dataset,
      ),
    }
    const { heldOut, notes } = splitData(data, target)
    return { ...inspection, heldOut, notes: [...notes, ...inspection.notes] }
  } catch (error) {
    if (!(error instanceof TrainingFailure)) throw error
    const errorAt =
      configuration && error instanceof DatasetFailure
        ? await resolveErrorLocations(error.places, configuration)
        : []
    return { ...inspection, error: `${error.reason}: ${error.message}`, errorAt }
  }
}

function buildDatasetConfig({ folder, dataset, path: known }: Target): DatasetConfiguration {
  const path = resolve(known ?? resolveDatasetPath(folder, dataset))
  const {
    hostPath: _hostPath,
    files: _files,
    ...settings
  } = withLabelsPath(dataset, (table) => resolveLabelsPath(path, dataset, table))
  return readDatasetConfiguration(JSON.stringify({ path, ...settings }), '/')
}

async function readDeviceData(
  configuration: DatasetConfiguration,
  { training }: Target,
  onRows: (rows: Rows) => void,
): Promise<Dataset> {
  const data = await readDataset({ ...configuration, onRows })
  if (training) return fitToModel(data, training.manifest)
  // Without a model, assume that the pandas index column is not an input.
  return { ...data, ...dropPandasIndex(data, data.featureColumns.length - 1) }
}

function describeReading(
  table: Pick<Rows, 'detected' | 'timeFormat' | 'skipped' | 'skippedAt' | 'notes'>,
): Partial<Inspection> {
  const { detected: files = [], timeFormat = null, skipped = {}, skippedAt = [], notes = [] } = table
  return { files, timeFormat, skipped, skippedAt, notes: getNoteTexts(notes) }
}

function splitData(data: Dataset, { training }: Target): Pick<Inspection, 'heldOut' | 'notes'> {
  if (!training) {
    if (data.rows > 0) return { heldOut: null, notes: [] }
    throw new DatasetFailure('DatasetMismatch', data.path, 'it has no rows; expected at least one')
  }
  const { spec, manifest, holdout } = training
  const { heldOut, notes } = divideTable(data, manifest, { ...holdout, seed: getSeed(spec) })
  return { heldOut: heldOut.length, notes }
}
