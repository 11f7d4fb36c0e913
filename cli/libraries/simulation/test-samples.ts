// Opens a test set for a compiled model, for uses outside the training threads.
import { toTableSource } from '#data-readers/dataset.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import type { FileStore } from '#data-readers/folders/file-store.ts'
import type { LabeledSource } from '#data-readers/sample-set.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import type { TrainingManifest } from '#training/manifest.ts'
import { type ListedFiles, reopenFolders } from './fleet/listed-files.ts'
import type { SharedData } from './fleet/tables.ts'

export interface TestSamples {
  readonly source: LabeledSource
  /** For an autoencoder whose test set marks its samples: 1 for each anomaly, 0 for each normal sample. */
  readonly anomalies?: Float32Array | undefined
  /** Images and audio only: returns a sample's file as it is stored. */
  readonly readFile?: (sample: number) => Promise<Uint8Array>
  /** Images and audio only: includes the files that could not be decoded. */
  readonly report?: DataReport
}

/** The directories that mark an autoencoder's test files. */
export const MARKS = ['normal', 'anomaly']

/** Throws a TrainingFailure if the samples do not fit the model. */
export async function openTestSamples(
  data: SharedData,
  manifest: TrainingManifest,
  anomalies: Float32Array | undefined,
  store?: FileStore,
): Promise<TestSamples> {
  return 'folders' in data
    ? await openFiles(data, manifest, store)
    : { source: toTableSource(data, manifest), anomalies }
}

async function openFiles(
  listed: ListedFiles,
  manifest: TrainingManifest,
  store?: FileStore,
): Promise<TestSamples> {
  const files = await reopenFolders(listed)
  const set = new FileSet(files, listed.folders[0], { store })
  await set.prepare({ manifest })
  const { usable, source } = set
  if (usable.length === 0) throw new Error(`none of the ${files.count} test files can be decoded`)
  const marks = Float32Array.from(usable, (file) => MARKS.indexOf(files.getName(file).split('/')[0] ?? ''))
  const readFile = async (sample: number): Promise<Uint8Array> => {
    const file = await files.read(usable[sample] ?? 0)
    if (typeof file === 'string')
      throw new Error(`cannot read ${files.getName(usable[sample] ?? 0)}: ${file}`)
    return file.bytes
  }
  return { source, readFile, report: set.getReport(), anomalies: marks.includes(-1) ? undefined : marks }
}
