// Lists a folder's files with their labels, and opens none of them. Errors and notes quote only the manifests.
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import type { DatasetConfiguration } from '../configuration.ts'
import { DatasetFailure } from '../dataset-failure.ts'
import { splitPath } from '../files/split-path.ts'
import { assertUnitProtectable } from '../row-protection.ts'
import { MismatchError, UnreadableError, describeError } from '../table/errors.ts'
import { getNoteTexts } from '../table/notes.ts'
import { encodeLabels } from '../windows/encode-labels.ts'
import { listIndices, pickRows } from '../windows/select.ts'
import { labelByDirectory, matchUndeclared } from './labels/directory-labels.ts'
import { type EncodedFiles, type OnSkip, selectColumns } from './encoded-files.ts'
import { hashText } from './hash.ts'
import type { Folder, LabeledFiles, Files } from './labels/labeled-files.ts'
import { isMask, labelByMasks } from './labels/mask-labels.ts'
import { SkipLog, suggestReadAccess } from './skip-log.ts'
import { labelByTable } from './labels/table-labels.ts'
import { walkFolder } from './walk.ts'

export interface ListOptions {
  readonly signal?: AbortSignal | undefined
  readonly onSkip?: OnSkip | undefined
  /** Called before the listing fails because the data set has no file at all. */
  readonly onEmpty?: (() => Promise<void>) | undefined
}

const NEEDS_LABEL_TABLE =
  "the EdgeModel's inputs have columns, which come from a label table; set labels.type to Table"
interface Layout {
  readonly list?: (folder: Omit<Folder, 'files'>) => Promise<Files>
  readonly label: (folder: Folder) => LabeledFiles | Promise<LabeledFiles>
  /** Whether it has columns that a model can take besides the file. */
  readonly hasColumns?: true
}

type LayoutName = NonNullable<DatasetConfiguration['labels']>['type']

const LAYOUTS: Readonly<Record<LayoutName, Layout>> = {
  Folder: { label: labelByDirectory },
  Table: { label: labelByTable, hasColumns: true },
  LabelStudio: {
    label: async (folder) => await (await import('./labels/label-studio.ts')).labelByLabelStudio(folder),
    hasColumns: true,
  },
  Parquet: {
    list: async ({ configuration: { path, labels, onlyFiles }, log }) =>
      await (await import('./embedded-files.ts')).listEmbedded(path, labels?.fileColumn, log, onlyFiles),
    label: async (folder) => await (await import('./labels/parquet-labels.ts')).labelByColumns(folder),
    hasColumns: true,
  },
  Masks: { label: labelByMasks },
  None: { label: labelNothing },
}

/** Throws a TrainingFailure if no file has a label. */
export async function listFolder(
  configuration: DatasetConfiguration,
  { signal, onSkip, onEmpty }: ListOptions = {},
): Promise<EncodedFiles> {
  assertUnitProtectable({ ...configuration, grows: configuration.reread === 'EachRound' })
  const log = new SkipLog(onSkip)
  try {
    const place = { ...splitPath(configuration), configuration, log, signal }
    const { type = 'None' } = configuration.labels ?? {}
    const files = await (LAYOUTS[type].list ?? listOnDisk)(place)
    if (files.count === 0) {
      await onEmpty?.()
      throw noFilesError(place.pattern)
    }
    const folder = { ...place, files }
    return toEncodedFiles(folder, encode(folder, await label(folder, type)))
  } catch (error) {
    signal?.throwIfAborted()
    throw toFailure(error, configuration.path, log)
  }
}

async function listOnDisk({
  root,
  pattern,
  configuration,
  log,
  signal,
}: Omit<Folder, 'files'>): Promise<Files> {
  const { type, file } = configuration.labels ?? {}
  const isExcluded = (name: string) => name === file || (type === 'Masks' && isMask(name, configuration))
  return await walkFolder(root, pattern, {
    log,
    signal,
    isExcluded,
    onlyFiles: configuration.onlyFiles,
    isLastResort: matchUndeclared(configuration, pattern),
  })
}

async function label(folder: Folder, type: LayoutName): Promise<LabeledFiles> {
  const { unlabeled, inputs, weightColumn, groupBy } = folder.configuration
  if (inputs && !LAYOUTS[type].hasColumns) throw new MismatchError(NEEDS_LABEL_TABLE)
  if (!unlabeled || (inputs ?? weightColumn ?? groupBy) !== undefined || type === 'None')
    return await LAYOUTS[type].label(folder)
  folder.log.notes.push(`the model takes no labels, so those of labels.type ${type} are not used`)
  return labelNothing(folder)
}

function labelNothing({ files }: Folder): LabeledFiles {
  return { indices: listIndices(files.count, () => true), labelColumns: [], labels: new Float32Array() }
}

/** Applies the EdgeModel's thresholds and ignored labels, and drops the files whose labels are all ignored. */
function encode({ configuration, files, log }: Folder, labeled: LabeledFiles): LabeledFiles {
  const { indices, labelColumns } = labeled
  const width = labelColumns.length
  if (width === 0) return labeled
  const labels = encodeLabels(labeled.labels, configuration)
  const kept = listIndices(indices.length, (sample) => {
    const isIgnored = labels.subarray(sample * width, (sample + 1) * width).every(Number.isNaN)
    if (isIgnored) log.add(files.getName(indices[sample] as number), 'ignoredLabel')
    return !isIgnored
  })
  if (kept.length === 0 && !configuration.protectedUnit)
    throw new MismatchError('no file has a label that the model can use')
  return {
    labelColumns,
    indices: kept.map((sample) => indices[sample] as number),
    labels: pickRows(labels, indices.length, kept),
    weights: labeled.weights && pickRows(labeled.weights, indices.length, kept),
    groups: labeled.groups && pickRows(labeled.groups, indices.length, kept),
    columns: labeled.columns && selectColumns(labeled.columns, kept),
  }
}

function toEncodedFiles({ files, configuration, log }: Folder, labeled: LabeledFiles): EncodedFiles {
  const { indices, labelColumns, labels, weights, groups, columns, masks } = labeled
  const locate = (sample: number): number => indices[sample] as number
  return {
    path: configuration.path,
    count: indices.length,
    labelColumns,
    labels,
    weights,
    groups,
    columns,
    hasMasks: masks !== undefined,
    colors: masks?.colors,
    skipped: log.skipped,
    notes: log.notes,
    getName: (sample) => files.getName(locate(sample)),
    getStamp(sample) {
      const stamp = files.getStamp(locate(sample))
      return masks ? hashText(`${stamp} ${masks.files.getStamp(masks.indices[sample] as number)}`) : stamp
    },
    async read(sample) {
      const bytes = await files.read(locate(sample))
      if (typeof bytes === 'string') return bytes
      const mask = masks?.files.read(masks.indices[sample] as number)
      return typeof mask === 'string' ? mask : { bytes, ...(mask && { mask }) }
    },
  }
}

function noFilesError(pattern: string): UnreadableError {
  const hint = pattern.includes('**') ? '' : '; to read subdirectories, set the data set\'s files to "**/*"'
  return new UnreadableError(`no image or recording matches the pattern${hint}`)
}

function toFailure(error: unknown, path: string, { skipped, notes, advice }: SkipLog): TrainingFailure {
  const isMismatch = error instanceof MismatchError
  const problem = describeError(error)
  const counts = formatCounts(skipped)
  const isDenied =
    (error as NodeJS.ErrnoException | undefined)?.code === 'EACCES' || skipped.unreadableFile !== undefined
  const message = [problem, ...(counts ? [`skipped: ${counts}`] : []), ...getNoteTexts(notes), ...advice]
  if (isDenied) message.push(suggestReadAccess())
  return new DatasetFailure(isMismatch ? 'DatasetMismatch' : 'DatasetUnreadable', path, message.join('; '))
}
