// Reads a data file with a release's data set reader and records the resulting table.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import type * as Configuration from '#data-readers/configuration.ts'
import type * as Dataset from '#data-readers/dataset.ts'
import { gatherInputs } from '#data-readers/windows/inputs.ts'

import { importFrom } from '../../release.ts'
import type { DataCase } from '../corpus/cases.ts'
import { type Outcome, accepted, rejected } from '../outcome.ts'

export async function observeDataFile(sources: string, testCase: DataCase): Promise<Outcome> {
  const { readDataset } = await importFrom<typeof Dataset>(sources, 'libraries/data-readers/dataset.ts')
  const { readDatasetConfiguration } = await importFrom<typeof Configuration>(
    sources,
    'libraries/data-readers/configuration.ts',
  )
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
    const table = await readDataset(readDatasetConfiguration(settings, folder.path))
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
