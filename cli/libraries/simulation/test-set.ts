// Reads a folder's test set with the settings of the devices' data set. No device trains on it.
import { existsSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { findAbsentColumn } from '#data-readers/dataset-failure.ts'
import { toDataReport } from '#data-readers/dataset.ts'
import type { SampleTable } from '#data-readers/read.ts'
import { type DataReport, describeData, formatCounts } from '#federation/wire/reports/data-report.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { resolveDatasetPath } from '#local/device-data.ts'
import { getClassNames } from '#local/folder/campaign-model.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { findTestSet, getStandardTestName } from '#local/folder/test-set.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import { listFolders } from './fleet/listed-files.ts'
import { hasFiles, readSharedTable, type SharedData, toConfiguration } from './fleet/tables.ts'
import { MARKS } from './test-samples.ts'

const MARK_COLUMN = 'label'
export const TEST_DIR = 'test'

export interface TestSet {
  /** Undefined if the folder has no test set. */
  readonly table: SharedData | undefined
  /** For an autoencoder whose test set marks its samples: 1 for each anomaly, 0 for each normal sample. */
  readonly anomalies?: Float32Array | undefined
  /** The test set's name, unless it is the standard one. Such a file may be unrelated, so it need not fit the model. */
  readonly optionalName?: string | undefined
  /** Unused files, skipped rows and guessed formats. */
  readonly warnings: readonly string[]
}

/** Throws InvalidFolderError if test.csv or test/ of files is unreadable. Other files may be unrelated, so they only cause a warning. */
export async function readTestSet(
  folder: string,
  dataset: NodeDataset,
  model: EdgeModelSpec,
): Promise<TestSet> {
  if (hasFiles(dataset)) return await listTestFiles(folder, dataset, model).catch(rethrowAsInvalidFolder)
  const { path, warnings } = findTestSet(folder, dataset)
  if (path === undefined) return { table: undefined, warnings }
  const name = relative(folder, path)
  const isStandard = name === getStandardTestName(dataset)
  try {
    const test = await readTestSamples(path, name, dataset, model)
    return { ...test, optionalName: isStandard ? undefined : name, warnings: [...warnings, ...test.warnings] }
  } catch (error) {
    if (!(error instanceof InvalidFolderError) || isStandard) throw error
    return {
      table: undefined,
      warnings: [...warnings, `${name}: not used as the test set: ${error.message}`],
    }
  }
}

async function listTestFiles(folder: string, dataset: NodeDataset, model: EdgeModelSpec): Promise<TestSet> {
  const dir = join(folder, TEST_DIR)
  if (!existsSync(dir)) {
    const unused = findTestSet(folder, { hostPath: 'test.csv' }).path
    const remedy = `the test set of images or audio is a directory ${TEST_DIR}/`
    return { table: undefined, warnings: unused ? [`${relative(folder, unused)}: not used; ${remedy}`] : [] }
  }
  const settings = getTestSettings(dir, dataset, model)
  const table = await listFolders([toConfiguration(resolveDatasetPath(dir, settings), settings)])
  const lines = describeData(table.report)
  return { table, warnings: lines.map((line) => `${TEST_DIR}/: ${line}`) }
}

/** Returns the settings that read the images or recordings in the test directory `dir`. */
export function getTestSettings(
  dir: string,
  dataset: NodeDataset,
  model: EdgeModelSpec | undefined,
): NodeDataset {
  if (dataset.unlabeled && (dataset.frames ?? MARKS.some((mark) => existsSync(join(dir, mark)))))
    return toMarkedFolders(dataset)
  if (!dataset.frames) return dataset
  // A camera's test set has a directory of images for each class, even if the devices' labels are numbers.
  const labelClasses = model && getClassNames(model)
  return { ...toAllFiles(dataset), labels: { type: 'Folder' }, ...(labelClasses && { labelClasses }) }
}

/** An autoencoder's test files may be in the directories normal and anomaly, whatever layout the devices have. */
function toMarkedFolders(dataset: NodeDataset): NodeDataset {
  const { labels } = dataset
  // Masks must not become samples.
  return {
    ...toAllFiles(dataset),
    unlabeled: true,
    labels: labels?.type === 'Masks' ? labels : { type: 'None' },
  }
}

function toAllFiles({ image, audio, frames, files = '*', cacheBytes }: NodeDataset): NodeDataset {
  return {
    hostPath: '/',
    files: `**/${frames ? '*' : basename(files)}`,
    labelColumns: [],
    ...(audio ? { audio } : { image }),
    ...(cacheBytes !== undefined && { cacheBytes }),
  }
}

/** Warns about the test files that were listed, but skipped when they were decoded. */
export function describeUndecoded(data: SharedData | undefined, decoded: DataReport | undefined): string[] {
  if (!data || !decoded || !('folders' in data)) return []
  const listed = data.report.skipped
  const counts = Object.entries(decoded.skipped)
    .map(([reason, count]) => [reason, count - (listed[reason] ?? 0)] as const)
    .filter(([, count]) => count > 0)
  if (counts.length === 0) return []
  return [
    `${TEST_DIR}/: ${decoded.samples} samples; skipped when decoded: ${formatCounts(Object.fromEntries(counts))}`,
  ]
}

async function readTestSamples(
  path: string,
  name: string,
  dataset: NodeDataset,
  model: EdgeModelSpec,
): Promise<TestSet> {
  const marked = model.outputs?.[0]?.reconstruct ? await readMarkedSamples(path, dataset) : undefined
  const table = marked ?? (await readSharedTable(path, dataset).catch(rethrowAsInvalidFolder))
  if (table.rows === 0)
    throw new InvalidFolderError([`${path}: the test set has no samples; add rows or remove it`])
  const lines = describeData(toDataReport(table))
  return {
    table: marked ? { ...table, labels: new Float32Array(), labelColumns: [], classes: 0 } : table,
    anomalies: marked && table.labels,
    warnings: lines.map((line) => `${name}: ${line}`),
  }
}

/** Returns undefined unless the column `label` has only normal and anomaly, or only 0 and 1. */
async function readMarkedSamples(
  path: string,
  { unlabeled: _unlabeled, ...dataset }: NodeDataset,
): Promise<SampleTable | undefined> {
  if (dataset.featureColumns?.includes(MARK_COLUMN)) return undefined
  const columns = { labelColumns: [MARK_COLUMN], unusedColumns: dataset.labelColumns }
  for (const classes of [{ labelClasses: ['normal', 'anomaly'] }, {}]) {
    const table = await readSharedTable(path, { ...dataset, ...columns, ...classes }).catch(() => undefined)
    if (
      table &&
      table.rows > 0 &&
      table.labels.length === table.rows &&
      table.labels.every((label) => label === 0 || label === 1)
    )
      return table
  }
  return undefined
}

function rethrowAsInvalidFolder(error: unknown): never {
  if (!(error instanceof TrainingFailure)) throw error
  throw new InvalidFolderError([error.message + (findAbsentColumn(error)?.hint ?? '')])
}
