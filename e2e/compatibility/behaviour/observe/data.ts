// Reads a data file with a release's data set reader and records the resulting table.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import type { readDatasetConfiguration } from '#data-readers/configuration.ts'
import type { readDataset } from '#data-readers/dataset.ts'
import { gatherInputs } from '#data-readers/windows/inputs.ts'

import { findPath, importFrom } from '../../release.ts'
import type { DataCase } from '../corpus/cases.ts'
import { type Outcome, accepted, rejected } from '../outcome.ts'

interface Reader {
  readonly readDataset: typeof readDataset
  readonly readDatasetConfiguration: typeof readDatasetConfiguration
}

export async function observeDataFile(sources: string, testCase: DataCase): Promise<Outcome> {
  const reader = await loadReader(sources)
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-data-'))
  const path = join(folder.path, testCase.file ?? 'samples.csv')
  await writeFile(path, testCase.content)
  const labelTable = join(folder.path, 'labels.csv')
  if (testCase.labelTable !== undefined) await writeFile(labelTable, testCase.labelTable)
  const fields = { path, labelColumns: ['label'], ...testCase.settings }
  const settings = JSON.stringify(fields, (_, value: unknown) =>
    value === '{labelTable}' ? labelTable : value,
  )
  try {
    const table = await reader.readDataset(reader.readDatasetConfiguration(settings, folder.path))
    // An empty table is treated as rejected, because no release can train on it.
    if (table.rows === 0) return rejected('no rows')
    // Record the numbers as strings, because JSON has no NaN.
    const features = gatherInputs(table).join(' ')
    const labels = table.labels.join(' ')
    return accepted({ rows: table.rows, features, labels })
  } catch (error) {
    if (error instanceof Error && error.name === 'TrainingFailure') return rejected(error.message)
    throw error
  }
}

async function loadReader(sources: string): Promise<Reader> {
  const dataset = await importFrom<Partial<Reader>>(
    sources,
    findPath(sources, 'libraries/data-readers/dataset.ts', 'edge-agent/train/dataset.ts'),
  )
  // The first release exports the configuration reader and the data reader from the same module.
  if (dataset.readDatasetConfiguration) return dataset as Reader
  const configuration = await importFrom<Reader>(
    sources,
    findPath(sources, 'libraries/data-readers/configuration.ts', 'edge-agent/train/dataset-configuration.ts'),
  )
  return { ...dataset, ...configuration }
}
