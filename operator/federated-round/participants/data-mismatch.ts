// Checks that a data set, the EdgeModel and the augmentation are of one medium, and that the labels fit the outputs.
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { TABLE_TYPES } from '#crds/device-profile/dataset-labels.ts'
import { type ModelDataConfig, inferLabels } from '../training-pod/dataset-config.ts'

const AUGMENTATIONS = {
  image: ['horizontalFlip', 'randomCropPixels', 'brightness', 'contrast'],
  audio: ['shiftSeconds', 'gainDecibels'],
} as const

/** The fields of the EdgeModel's outputs that each key comes from. They apply only to labels in a table. */
const TABLE_OUTPUTS = { labelColumns: 'column', labelLimits: 'below', scaledLabels: 'scale' } as const

const describeInput = ({ image, audio }: ModelDataConfig): string => {
  if (image) return 'images'
  return audio ? 'audio' : 'columns'
}

/** No edit can repair this mismatch, because the campaign's training and the model's inputs are immutable. */
export function findAugmentationMismatch(config: ModelDataConfig): string | undefined {
  const { augmentation = {}, audio } = config
  for (const medium of ['image', 'audio'] as const) {
    const field = AUGMENTATIONS[medium].find((name) => augmentation[name] !== undefined)
    if (field && !config[medium])
      return `training.augmentation.${field} requires an EdgeModel with ${medium} in its inputs, and this one takes ${describeInput(config)}: remove it`
  }
  const { shiftSeconds = 0 } = augmentation
  if (audio?.seconds === undefined || shiftSeconds < audio.seconds) return undefined
  return `training.augmentation.shiftSeconds is ${shiftSeconds}, but a sample lasts ${audio.seconds} s: set a fraction of that`
}

/** @param datasets all data sets of the same DeviceProfile */
export function findDataMismatch(
  described: FileDataset,
  config: ModelDataConfig,
  datasets: readonly FileDataset[],
): string | undefined {
  const dataset = { ...described, ...inferLabels(described, config) }
  const problem =
    checkMedium(dataset, config) ??
    checkFileColumns(dataset, config) ??
    checkLabelPadding(dataset, config) ??
    checkGroups(dataset, config) ??
    checkDelayedLabels(dataset, config, datasets) ??
    (dataset.frames ? checkFrameLabels(config) : checkFolderLabels(dataset, config))
  return problem && `data set ${dataset.name} ${problem}`
}

function checkMedium(dataset: FileDataset, config: ModelDataConfig): string | undefined {
  const { labels, frames } = dataset
  if (!labels && !frames) return checkTable(dataset, config)
  const holds = frames ? 'has camera frames' : 'has images or recordings (labels is set)'
  if (dataset.calendar) return `${holds}, to which calendar does not apply: remove it`
  if (config.otherCategory) return `${holds}, but a Statistics task reads only tables`
  if (config.ahead !== undefined)
    return `${holds}, but the EdgeModel's outputs[0].ahead counts rows of a table: create one without it`
  if (config.image) return undefined
  if (frames) return `${holds}, but the EdgeModel has no inputs[0].image: create one that has`
  return config.audio
    ? undefined
    : `${holds}, but the EdgeModel has no inputs[0].image or .audio: create one that has`
}

function checkTable({ collected, cacheSize }: FileDataset, config: ModelDataConfig): string | undefined {
  if (config.image ?? config.audio) {
    const remedy = collected
      ? 'use a camera or a folder of files'
      : 'set its labels, such as { type: Folder }'
    return `is a table, but the EdgeModel takes ${describeInput(config)}: ${remedy}`
  }
  return cacheSize === undefined ? undefined : 'is a table, which is not cached: remove cacheSize'
}

/** The columns that a model takes besides a file are in the file's row of the label table. */
function checkFileColumns(
  { labels, frames }: FileDataset,
  { inputs = [] }: ModelDataConfig,
): string | undefined {
  const index = inputs.findIndex(({ columns }) => columns)
  if (index < 0 || (labels ? TABLE_TYPES.includes(labels.type) : !frames)) return undefined
  const [has, remedy] = labels
    ? [`labels.type ${labels.type}`, 'set labels.type to Table, with one row per file']
    : ['camera frames', 'store the images in a folder with labels.type Table']
  return `has ${has}, but the columns of the EdgeModel's spec.inputs[${index}] come from a label table: ${remedy}`
}

function checkLabelPadding(
  { labels, frames }: FileDataset,
  { labelColumns = [], padding = {} }: ModelDataConfig,
): string | undefined {
  if (!(labels ?? frames) || !labelColumns.some((name) => Object.hasOwn(padding, name))) return undefined
  return 'has files, whose labels cannot be lists: create an EdgeModel without outputs[0].padding'
}

function checkGroups(
  { groupBy, reread }: FileDataset,
  { splitsGroups }: ModelDataConfig,
): string | undefined {
  if (!splitsGroups) return undefined
  if (reread === 'EachRound')
    return 'grows, so evaluation.split Groups could hold out a group that was already trained on: use Tail'
  return groupBy
    ? undefined
    : 'has no groupBy, which evaluation.split Groups needs: name the columns that identify a group, or use another split'
}

function checkDelayedLabels(
  dataset: FileDataset,
  { later, splitsGroups }: ModelDataConfig,
  datasets: readonly FileDataset[],
): string | undefined {
  const source = later && datasets.find(({ name }) => name === later.dataset)
  if (!source) return undefined
  if (source.frames)
    return `cannot take labels from the camera frames of ${source.name}: name a sensor with readings in outputs[0].later`
  const problem =
    checkJoin(dataset, source) ??
    (splitsGroups && source.reread === 'EachRound'
      ? 'that data set grows, so evaluation.split must be Tail'
      : undefined)
  return problem && `takes delayed labels from ${source.name}, but ${problem}`
}

function checkJoin(dataset: FileDataset, source: FileDataset): string | undefined {
  const untimed = [dataset, source].find(({ time }) => !time)
  if (untimed) return `${untimed.name} has no time: use a sensor, or a table with a time column`
  const [own, other] = [dataset, source].map(({ groupBy = [] }) => groupBy.length)
  if (own !== other)
    return `it names a device by ${own} columns and that data set by ${other}: correct groupBy`
  return source.weightColumn === undefined
    ? undefined
    : 'weights do not come with them: remove its weightColumn'
}

function checkFrameLabels({
  later,
  labelClasses,
  unlabeled,
  optionalLabels,
}: ModelDataConfig): string | undefined {
  if (later ?? labelClasses ?? unlabeled ?? optionalLabels) return undefined
  return "has camera frames, which need labels: set the EdgeModel's outputs[0].later, or its classes if the topic has {label}"
}

function checkFolderLabels({ labels }: FileDataset, config: ModelDataConfig): string | undefined {
  if (!labels || TABLE_TYPES.includes(labels.type) || config.unlabeled) return undefined
  const problem = checkTableOutputs(config) ?? LABEL_CHECKS[labels.type]?.(config)
  return problem && `has labels.type ${labels.type}, ${problem}`
}

function checkTableOutputs(config: ModelDataConfig): string | undefined {
  const [, field] = Object.entries(TABLE_OUTPUTS).find(([key]) => key in config) ?? []
  return field && `but the EdgeModel's outputs[0].${field} needs type Table`
}

const LABEL_CHECKS: Record<string, (config: ModelDataConfig) => string | undefined> = {
  Folder: ({ labelClasses, ignoredLabels }) => {
    if (ignoredLabels) return "but the EdgeModel's outputs[0].ignore needs type Table or Masks"
    return labelClasses
      ? undefined
      : "so the EdgeModel must list the directories' names in outputs[0].classes: create one that does"
  },
  Masks: ({ audio }) => audio && 'but the EdgeModel takes audio: use Folder or Table',
  None: ({ optionalLabels }) =>
    optionalLabels
      ? undefined
      : 'but the model needs labels: set another type, or use outputs[0].reconstruct',
}
