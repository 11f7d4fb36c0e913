// Reads the owner's data as a campaign would. Only `tributary site pending` does this, so the center learns neither the
// result nor how long it took.
import { readFile } from 'node:fs/promises'
import { type DatasetConfiguration, readDatasetConfiguration } from '#data-readers/configuration.ts'
import { DatasetFailure, findAbsentColumn } from '#data-readers/dataset-failure.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { isFileDataset, listFiles } from '#data-readers/folders/open.ts'
import { getRowsSettings } from '#data-readers/row-protection.ts'
import type { Division, LabeledSource } from '#data-readers/sample-set.ts'
import { toSampleSet } from '#data-readers/table-set.ts'
import { pickRows } from '#data-readers/windows/select.ts'
import { probeDataset } from '#edge-agent/preflight/data.ts'
import { SKIP_REASONS, type SkipReason } from '#federation/wire/reports/skipped.ts'
import type { TrainingManifest } from '#training/index.ts'
import { getErrorMessage } from '#util/errors.ts'
import { countOf } from '#util/text/count.ts'
import type { FitRequest } from '../state.ts'

const ONLY_NOISE =
  'If you approve, the site sends only noise and still spends the epsilon. The center is not told.'

/** Never rejects. */
export async function describeFit(request: FitRequest): Promise<string[]> {
  try {
    const { configuration, dir, rows } = request
    const settings = { ...readDatasetConfiguration(configuration, dir), ...getRowsSettings(rows) }
    const manifest = request.manifest === undefined ? undefined : await readManifest(request.manifest)
    if (!isFileDataset(settings)) return await describeTable(settings, manifest, request)
    const { count } = await listFiles(settings)
    const { fits, dataError } = await probeDataset(configuration, dir, {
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
  const read = await readDataset(settings)
  const data = toSampleSet(read)
  const division = manifest && split && (await data.divide(manifest, { ...split, ...getRowsSettings(rows) }))
  const { samples, skipped, notes } = data.getReport()
  const trains = division !== undefined && split?.fraction !== 1
  const { people, protectedGroups }: Partial<LabeledSource> = division?.source ?? { people: read.people }
  const fits = (trains ? countTrained(division) : new Set(people).size || samples) >= minimum
  const exceptions = describeExceptions(notes.length + Object.keys(skipped).length)
  const verdict = fits
    ? `It fits${exceptions}`
    : `It has too few ${people ? 'people' : 'samples'}, because the campaign needs ${minimum}${trains ? ' to train on' : ''}`
  return [
    `${verdict}: ${samples} samples are usable${describeUnits(protectedGroups, people)}.`,
    ...(!fits && rows ? [ONLY_NOISE] : []),
    ...Object.entries(skipped).map(([reason, count]) => {
      const { unit, meaning } = SKIP_REASONS[reason as SkipReason]
      return `Skipped ${countOf(count, unit)}: ${meaning}.`
    }),
    ...notes.map((note) => `Note: ${note}`),
  ]
}

const describeExceptions = (count: number): string => (count > 0 ? ', apart from what follows' : '')

function countTrained({ source: { people }, training }: Division): number {
  return people ? new Set(pickRows(people, people.length, training)).size : training.length
}

function describeUnits(groups: Uint32Array | undefined, people: Float64Array | undefined): string {
  if (groups) return `, in ${new Set(groups).size} protected groups`
  return people ? `, from ${new Set(people).size} people` : ''
}
