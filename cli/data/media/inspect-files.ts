// Reads one device's images or recordings as a training pod would. The result names files and must stay on this machine.
import { getSeed } from '#crds/federated-round/spec-access.ts'
import { DEFAULT_CACHE_BYTES, type DatasetConfiguration } from '#data-readers/configuration.ts'
import { DatasetFailure, mismatchError } from '#data-readers/dataset-failure.ts'
import { type EncodedFiles, selectFiles } from '#data-readers/folders/encoded-files.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import { describeInput, describeMasks } from '#data-readers/folders/fit-model.ts'
import { listFiles } from '#data-readers/folders/open.ts'
import { SampleCodec } from '#data-readers/folders/sample-codec.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { getStoredBytes } from '#util/cache/record-cache.ts'
import { resolveDatasetPath } from '#local/device-data.ts'
import { toConfiguration } from '#simulation/fleet/tables.ts'
import { type ImageSettings, type MediaDescription, resolveMedia } from '#training/data/media.ts'
import { ModelError } from '#training/errors.ts'
import { elementCount } from '#training/manifest.ts'
import type { Target } from '../plan.ts'
import { type Column, describeColumns, explainInputs } from '../summary.ts'
import { type FileClass, type FileExample, countClasses, listExamples } from './labels.ts'
import { type FileFacts, FileTally } from './tally.ts'

export interface FilesInspection extends FileFacts, DataReport {
  readonly name: string
  readonly dataset: string
  readonly model: string | null
  /** How a file becomes the model's input. Without a compiled model, the size is only assumed. */
  readonly input: MediaDescription | null
  /** The columns of the label table that the model takes besides the file, and what each of its inputs takes. */
  readonly columns?: readonly Column[]
  readonly inputs?: readonly string[]
  /** Null unless the folder has both a FederatedRound and a model, and for the test set. */
  readonly heldOut: number | null
  /** Null if the labels are not classes. */
  readonly classes: readonly FileClass[] | null
  /** Whether `classes` counts the pixels of masks, sampled on a grid, instead of files. */
  readonly hasMasks: boolean
  /** Null without a compiled model, and for the test set. */
  readonly cache: CacheNeed | null
  readonly error: string | null
  readonly examples: readonly FileExample[]
}

/** Disk space in bytes. */
export interface CacheNeed {
  readonly samples: number
  /** 0 unless the model has a frozen backbone. */
  readonly features: number
  /** The data set's cacheSize, which limits each of the two. */
  readonly limit: number
}

/** The usable files, and what is needed to draw them. */
export interface OpenedFiles {
  readonly files: EncodedFiles
  readonly media: MediaDescription
  readonly codec: SampleCodec
  readonly configuration: DatasetConfiguration
}

/** The assumed input if neither a model nor the EdgeModel gives a size. */
const PREVIEW = { side: 96, seconds: 1 }

const EMPTY = {
  rows: 0,
  samples: 0,
  skipped: {},
  notes: [],
  examples: [],
  hasMasks: false,
  input: null,
  heldOut: null,
  classes: null,
  cache: null,
  error: null,
}

/** If the data is rejected, the result still contains everything read so far. */
export async function inspectFiles(
  target: Target,
  examples: number,
): Promise<{ inspection: FilesInspection; opened?: OpenedFiles }> {
  const { device: name, datasetName: dataset, model, training } = target
  const tally = new FileTally()
  const found: Partial<FilesInspection> = explainInputs(target)
  let set: FileSet | undefined
  const finish = (): FilesInspection => ({
    name,
    dataset,
    model: model?.metadata.name ?? null,
    ...EMPTY,
    ...tally.facts,
    ...set?.getReport(),
    ...found,
  })
  try {
    const configuration = toConfiguration(resolveDatasetPath(target.folder, target.dataset), target.dataset)
    const manifest = training?.manifest
    const listed = await listFiles(configuration, { onSkip: tally.onSkip })
    const media = manifest ? describeInput(configuration, manifest) : assumeInput(configuration)
    set = new FileSet(listed, configuration, {
      onSkip: tally.onSkip,
      onDecode: tally.onDecode,
      lengthName: nameLength(target),
    })
    await set.prepare({ manifest, media })
    const files = selectFiles(listed, set.usable)
    const codec = new SampleCodec(
      media,
      configuration.augmentation,
      describeMasks(files, configuration, manifest),
    )
    const opened = { files, media, codec, configuration }
    Object.assign(found, {
      input: media,
      examples: listExamples(files, examples, target),
      ...describeFileColumns(files),
    })
    const heldOut = await splitFiles(set, files, target)
    Object.assign(found, {
      heldOut: heldOut?.length ?? null,
      classes: await countClasses(files, heldOut, target),
      hasMasks: codec.maskValues > 0,
      cache: measureCaches(opened, target),
    })
    return { inspection: finish(), opened }
  } catch (error) {
    if (!(error instanceof TrainingFailure)) throw error
    return { inspection: { ...finish(), error: `${error.reason}: ${error.message}` } }
  }
}

function describeFileColumns({ columns }: EncodedFiles): Pick<FilesInspection, 'columns'> {
  return columns
    ? { columns: describeColumns({ ...columns, labels: new Float32Array() }, { labelColumns: [] }) }
    : {}
}

/** Notes on cut and padded recordings name the assumed length if no model gives one. */
function nameLength({ dataset: { audio }, model, training }: Target): string | undefined {
  if (!audio || training || (model && audio.seconds !== undefined)) return undefined
  return `the assumed length of ${audio.seconds ?? PREVIEW.seconds} s`
}

function assumeInput(configuration: DatasetConfiguration): MediaDescription {
  const { image, audio } = configuration
  try {
    if (audio) return resolveMedia({ audio: { seconds: PREVIEW.seconds, ...audio } }, [1, undefined])
    return assumeImage(image ?? {})
  } catch (error) {
    throw error instanceof ModelError ? mismatchError(configuration, error.message) : error
  }
}

function assumeImage(image: ImageSettings): MediaDescription {
  const { crop, resize, height, width, mean = [0, 0, 0] } = image
  const side = crop ?? resize ?? PREVIEW.side
  const shape = [1, mean.length === 3 ? 3 : 1, height ?? side, width ?? side]
  return resolveMedia({ image: { ...image, layout: 'ChannelsFirst' } }, shape)
}

async function splitFiles(
  set: FileSet,
  files: EncodedFiles,
  { training, isTest }: Target,
): Promise<Uint32Array | undefined> {
  if (training && !isTest) {
    const { spec, manifest, holdout } = training
    return (await set.divide(manifest, { ...holdout, seed: getSeed(spec) })).heldOut
  }
  if (files.count > 0) return undefined
  throw new DatasetFailure('DatasetUnreadable', files.path, 'none of its files can be used')
}

function measureCaches(
  { files, codec, configuration }: OpenedFiles,
  { training, isTest }: Target,
): CacheNeed | null {
  if (!training || isTest) return null
  const { cacheBytes: limit = DEFAULT_CACHE_BYTES, augmentation } = configuration
  const shape = training.manifest.backbone?.features.shape
  const entry = shape ? getStoredBytes(Float32Array.BYTES_PER_ELEMENT * elementCount(shape.slice(1))) : 0
  // Flips are cached too, unless another augmentation turns the cache off for training.
  const variants = augmentation?.horizontalFlip && codec.input.getVariant(0) !== undefined ? 2 : 1
  return {
    samples: files.count * getStoredBytes(codec.recordBytes),
    features: variants * files.count * entry,
    limit,
  }
}
