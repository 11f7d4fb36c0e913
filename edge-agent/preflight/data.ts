// Checks a data set with the training pod's readers. Never throws, because the caller would log the error. The readers'
// messages quote only the manifests, and lose their numbers here. At the depth Names, none of them leaves the node.
import { access, constants } from 'node:fs/promises'
import { join } from 'node:path'
import { type DatasetConfiguration, readDatasetConfiguration } from '#data-readers/configuration.ts'
import { BYTES_PER_VALUE } from '#data-readers/table/memory.ts'
import { DatasetFailure } from '#data-readers/dataset-failure.ts'
import { fitToModel, readDataset, toTableSource } from '#data-readers/dataset.ts'
import { listFiles as listTables } from '#data-readers/files/list-files.ts'
import { splitPath } from '#data-readers/files/split-path.ts'
import { selectFiles } from '#data-readers/folders/encoded-files.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import { isFileDataset, listFiles } from '#data-readers/folders/open.ts'
import { SkipLog } from '#data-readers/folders/skip-log.ts'
import { walkFolder } from '#data-readers/folders/walk.ts'
import { listIndices } from '#data-readers/windows/select.ts'
import type { PreflightRequest, PreflightResult } from '#federation/wire/reports/preflight.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { redactError, redactNumbers } from '#util/redact-errors.ts'
import { truncate } from '#util/text/shorten.ts'
import type { TrainingManifest } from '#training/index.ts'

type Found = Pick<PreflightResult, 'access' | 'fits' | 'tableBytes' | 'missingColumns' | 'dataError'>

const DECODED_FILES = 32
const SIZE_STEP = 8 * 2 ** 20
/** These keep the result within the 4,096 bytes of a termination message. */
const LIMITS = { columns: 8, name: 80, message: 600 }

export async function probeDataset(dataset: string, dir: string, request: PreflightRequest): Promise<Found> {
  let access: Found['access']
  try {
    const settings = readDatasetConfiguration(dataset, dir)
    const isDenied = (error: unknown) => (error as NodeJS.ErrnoException).code === 'EACCES'
    access = await checkAccess(settings).catch((error: unknown) => (isDenied(error) ? 'Denied' : 'Missing'))
    if (access !== 'Readable' || request.depth === 'Access') return { access }
    if (request.depth === 'Samples') return { access, ...(await fit(settings, request.model as never)) }
    return { access, ...(!isFileDataset(settings) && (await checkNames(settings))) }
  } catch (error) {
    const known = error instanceof TrainingFailure ? error.message : redactError(error)
    const dataError = truncate(
      redactNumbers(error instanceof DatasetFailure ? error.problem : known),
      LIMITS.message,
    )
    return { access, fits: false, ...(findMissingColumns(error) ?? { dataError }) }
  }
}

async function checkAccess(settings: DatasetConfiguration): Promise<Found['access']> {
  const { root, pattern } = splitPath(settings)
  const media =
    settings.labels &&
    settings.labels.type !== 'Parquet' &&
    (await walkFolder(root, pattern, { log: new SkipLog(), isStrict: true, onlyFiles: settings.onlyFiles }))
  const paths = media
    ? Array.from({ length: media.count }, (_, index) => join(root, media.getName(index)))
    : ((await listTables(settings.path, settings.onlyFiles))?.files ?? [settings]).map(({ path }) => path)
  const { table } = settings.labelsFrom ?? {}
  if (table && !table.collected)
    paths.push(...((await listTables(table.path, table.onlyFiles))?.files ?? [table]).map(({ path }) => path))
  // A name that is not UTF-8 cannot be opened from its text.
  for (const path of paths) if (!path.includes('\uFFFD')) await access(path, constants.R_OK)
  return paths.length > 0 ? 'Readable' : 'Missing'
}

/** Stops at the second row, and ignores every error that follows the names. */
async function checkNames(settings: DatasetConfiguration): Promise<Found> {
  let fits = false
  const onNames = (): void => void (fits = true)
  const limited = { ...settings, maximumRows: 1, onHeader: onNames, onColumns: onNames }
  return (await readDataset(limited).then(() => ({ fits: true }), findMissingColumns)) ?? { fits }
}

function findMissingColumns(error: unknown): Found | undefined {
  const places = error instanceof DatasetFailure ? error.places : []
  const names = [...new Set(places.flatMap(({ absent }) => absent?.names ?? []))].slice(0, LIMITS.columns)
  return names.length > 0
    ? { fits: false, missingColumns: names.map((name) => truncate(name, LIMITS.name)) }
    : undefined
}

/** Reads a table whole, but decodes only some images or recordings. */
async function fit(settings: DatasetConfiguration, manifest?: TrainingManifest): Promise<Found> {
  if (!isFileDataset(settings)) {
    const table = await readDataset(settings)
    const fits = !manifest || toTableSource(fitToModel(table, manifest), manifest).count > 0
    const steps = Math.round((BYTES_PER_VALUE * (table.features.length + table.labels.length)) / SIZE_STEP)
    return { fits, ...(steps > 0 && { tableBytes: steps * SIZE_STEP }) }
  }
  const files = await listFiles(settings)
  const picked = listIndices(files.count, (index) => index % Math.ceil(files.count / DECODED_FILES) === 0)
  const samples = new FileSet(selectFiles(files, picked), settings)
  await samples.prepare({ manifest })
  return { fits: !manifest || samples.usable.length > 0 }
}
