// Reads a temporary file as a training pod would, and returns its samples as plain arrays.
import { join } from 'node:path'

import { DatasetConfiguration } from '../configuration.ts'
import { type Dataset, readDataset } from '../dataset.ts'
import { createFolder } from '../folders/testing/folder.ts'
import { getNoteTexts } from '../table/notes.ts'
import { gatherInputs } from '../windows/inputs.ts'

/** The model takes the column a and predicts y, unless the settings differ. */
export async function readSamples(
  content: string | Uint8Array | ((path: string) => void),
  settings: object = {},
): Promise<{ data: Dataset; times: string[]; x: number[]; y: number[]; skipped: object; notes: string }> {
  const path = join(createFolder(typeof content === 'function' ? {} : { 'LOG.DAT': content }), 'LOG.DAT')
  if (typeof content === 'function') content(path)
  const data = await readDataset(
    DatasetConfiguration.parse({ path, featureColumns: ['a'], labelColumns: ['y'], ...settings }),
  )
  const times = [...(data.spans ?? [])]
    .filter((_, at) => at % 2 === 1)
    .map((time) => new Date(time).toISOString())
  return {
    data,
    times,
    x: [...gatherInputs(data)],
    y: [...data.labels],
    skipped: data.skipped ?? {},
    notes: getNoteTexts(data.notes).join('\n'),
  }
}
