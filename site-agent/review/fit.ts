// Reads the owner's data as a campaign would. Only `tributary site pending` does this, so the center learns neither the
// result nor how long it took.
import { readFile } from 'node:fs/promises'
import { type DatasetConfiguration, readDatasetConfiguration } from '#data-readers/configuration.ts'
import { DatasetFailure, findAbsentColumn } from '#data-readers/dataset-failure.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { isFileDataset, listFiles } from '#data-readers/folders/open.ts'
import { getRowsOptions, getRowsSettings } from '#data-readers/row-protection.ts'
import { toSampleSet } from '#data-readers/table-set.ts'
import { checkData } from '#edge-agent/preflight/data.ts'
import { SKIP_REASONS, type SkipReason } from '#federation/wire/reports/skipped.ts'
import type { TrainingManifest } from '#training/index.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { FitRequest } from '../state.ts'

const ONLY_NOISE =
  'If you approve, the site sends only noise and still spends the epsilon. The center is not told.'

/** Never rejects. */
export async function describeFit(request: FitRequest): Promise<string[]> {
  try {
    const { configuration, dir, rows } = request
    const settings = { ...readDatasetConfiguration(configuration, dir), ...(rows && getRowsSettings(rows)) }
    const manifest = request.manifest === undefined ? undefined : await readManifest(request.manifest)
    if (!isFileDataset(settings)) return await describeTable(settings, manifest, request)
    const { count } = await listFiles(settings)
    const { fits, dataError } = await checkData(configuration, dir, {
      depth: 'Samples',
      model: { ...manifest },
    })
    return [
      fits
        ? `It has ${count} files, and a sample of them fits.`
        : `It does not fit: ${dataError ?? 'no sampled file is usable'}`,
    ]
  } catch (error) {
    const absent = findAbsentColumn(error)
    return [
      `It does not fit: ${error instanceof DatasetFailure ? error.problem : getErrorMessage(error)}`,
      ...(absent
        ? [
            `If your file has ${JSON.stringify(absent.name)} under another name, add that to rename in the site's policy${absent.hint}`,
          ]
        : []),
    ]
  }
}

/** The site has compiled this file itself. Trees keep the description of their samples in a field. */
async function readManifest(path: string): Promise<TrainingManifest> {
  const descriptor = JSON.parse(await readFile(path, 'utf8')) as TrainingManifest & {
    samples?: TrainingManifest
  }
  return descriptor.samples ?? descriptor
}

async function describeTable(
  settings: DatasetConfiguration,
  manifest: TrainingManifest | undefined,
  { split, rows, minimum = 1 }: FitRequest,
): Promise<string[]> {
  const data = toSampleSet(await readDataset(settings))
  const division = manifest && split && (await data.divide(manifest, { ...split, ...getRowsOptions(rows) }))
  const { samples, skipped, notes } = data.getReport()
  const groups = division?.source.protectedGroups
  const trained = split?.fraction === 1 ? undefined : (division?.countForMinRows ?? division?.training.length)
  const fits = (trained ?? samples) >= minimum
  const hasExceptions = notes.length + Object.keys(skipped).length > 0
  const verdict = fits
    ? `It fits${hasExceptions ? ', apart from what follows' : ''}`
    : `It has too few samples, because the campaign needs ${minimum}${trained === undefined ? '' : ' to train on'}`
  return [
    `${verdict}: ${samples} samples are usable${groups ? `, in ${new Set(groups).size} protected groups` : ''}.`,
    ...(!fits && rows?.samplingRate ? [ONLY_NOISE] : []),
    ...Object.entries(skipped).map(([reason, count]) => {
      const { unit, meaning } = SKIP_REASONS[reason as SkipReason]
      return `Skipped ${count} ${unit}${count === 1 ? '' : 's'}: ${meaning}.`
    }),
    ...notes.map((note) => `Note: ${note}`),
  ]
}
