/* Embeds an EdgeModel's data settings in the ONNX file, as preprocessing nodes and as metadata for serving. */
import { tryCall } from '#util/attempt.ts'
import { withAnomalyScore } from './anomaly-score.ts'
import { withCategories } from './categories.ts'
import { formatEntry } from './input-target.ts'
import { listInputs, mergeInputs } from './inputs.ts'
import { type DataDescription, descriptionIn, withDescription } from './data-description.ts'
import { findClassThreshold } from './declared-output.ts'
import { type ColumnStatistics, withStatistics } from './learned-scales.ts'
import { withMediaInput } from './media-input.ts'
import { readMetadata, TREES_KEY } from '../onnx/proto/metadata.ts'
import { readModel } from '../onnx/read.ts'
import {
  expandArrays,
  expandScales,
  hasScale,
  type InputEntry,
  type PlannedColumn,
  type PlannedInputs,
  readEntries,
  type ValueScale,
} from './planned-inputs.ts'
import { assertValueCount, type Scale, replaceScales, withScaledInput } from './scaled-input.ts'
import { replaceLabelScale, withScaledOutput } from './scaled-output.ts'
import { awaitsSurvey, hasSameLayout, readStoredScales, satisfies } from './stored-scales.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { withDetachedLoss } from '../onnx/transforms/detached-loss.ts'

/** The data settings that the operator writes into a model's plan as JSON. */
export interface PlannedData extends Omit<DataDescription, 'anomaly' | keyof PlannedInputs>, PlannedInputs {
  /** Scales the labels. With `learnt`, center and width are placeholders until the survey completes. */
  readonly labelScale?: { readonly center?: number; readonly width?: number; readonly learnt?: boolean }
  /** The model's preprocessed input is its target. */
  readonly reconstruct?: boolean
}

/** These settings always detach a model's own loss, and so does a column with a `size`. */
const DETACHING_SETTINGS = ['holds', 'image', 'audio', 'steps', 'labelScale', 'ignore', 'reconstruct']

/**
 * Turns the user's file into version 1. Its own loss is detached only if the data settings require that: otherwise
 * clients may rely on all of its inputs and outputs. Returns the same array if `data` is ''.
 */
export function prepareForServing(model: Uint8Array, data: string): Uint8Array {
  if (data === '') return model
  const planned = JSON.parse(data) as PlannedData
  if (
    DETACHING_SETTINGS.some((key) => key in planned) ||
    planned.columns?.some(({ size }) => size !== undefined)
  )
    return applyDataSettings(withDetachedLoss(model), data)
  try {
    return applyDataSettings(model, data)
  } catch (error) {
    const detached = error instanceof ModelError ? withDetachedLoss(model) : model
    if (detached === model) throw error
    return applyDataSettings(detached, data)
  }
}

/** @param data a PlannedData as JSON */
export function applyDataSettings(source: Uint8Array, data: string): Uint8Array {
  const planned = JSON.parse(data) as PlannedData
  const entries = readEntries(source, planned)
  const extend = (sized: Uint8Array): Uint8Array =>
    isPreparedFor(sized, entries, planned)
      ? sized
      : entries.reduce(
          (model, entry) => withColumns(model, entry, planned),
          withOutputSettings(sized, planned),
        )
  const file = entries.find(({ image, audio }) => image ?? audio)
  const { model, media } = file
    ? withMediaInput(source, { ...planned, ...file }, extend)
    : { model: extend(source) }
  const inputs = entries.map(({ name = '', columns, window }) => ({
    name,
    ...(columns ? { columns, window } : media),
  }))
  const { inputs: _inputs, image: _image, audio: _audio, ...others } = planned
  return withDescription(model, {
    ...others,
    ...(inputs.length > 1 ? { inputs } : inputs[0]),
    ...describeThresholds(source, planned),
    ...keepClassWeights(source, planned),
    // A published version that becomes a source still takes the values that it was trained on.
    ...(hasSameLayout(source, entries) && { reading: descriptionIn(source)?.reading }),
  })
}

/** Adds the one-hot encoding, and before it the imputation and scaling. */
function withColumns(
  model: Uint8Array,
  entry: InputEntry,
  { inputs = [], reconstruct }: PlannedData,
): Uint8Array {
  const { columns } = entry
  if (!columns) return model
  const encoded = withCategories(model, expandArrays(columns), entry)
  if (reconstruct) assertNoIndices(columns, encoded !== model)
  if (columns.some(hasScale)) return withScaledInput(encoded, expandScales(entry), entry)
  // A single entry may leave the sizes of its arrays to the data.
  if (inputs.length > 1) assertValueCount(readModel(encoded).inputs, expandScales(entry).length, entry)
  return encoded
}

/** Whether the file is a published version that has all the nodes that the settings would add. */
function isPreparedFor(
  model: Uint8Array,
  entries: readonly InputEntry[],
  { labelScale, reconstruct }: PlannedData,
): boolean {
  const isTrees = tryCall(() => readMetadata(model, TREES_KEY)) !== undefined
  const lacksScales = (entry: InputEntry): boolean =>
    !!entry.columns?.some(hasScale) && !hasScales(model, entry)
  const isPrepared =
    hasSameLayout(model, entries, reconstruct) &&
    (isTrees || entries.filter(lacksScales).length === 0) &&
    (!labelScale || satisfies(readStoredScales(model).label, toLabelScale(labelScale)))
  if (isPrepared || !isTrees || !(labelScale ?? entries.find(({ columns }) => columns))) return isPrepared
  throw new ModelError(
    "the file has trees that were grown for other columns, categories, windows or another label scale; declare those of the trees' EdgeModel",
  )
}

/** Throws if the file has other scales for the entry. */
function hasScales(model: Uint8Array, entry: InputEntry): boolean {
  const stored = readStoredScales(model, entry)
  const other = expandScales(entry).find((scale, index) => !satisfies(stored.input(index), scale))
  if (other && stored.input(0)) {
    throw new ModelError(
      `${formatEntry(entry)}: the model's input is already scaled, and column ${quote(other.name)} declares another scale or missing; ` +
        'declare those that the model was trained with',
    )
  }
  return !other
}

function toLabelScale({ center = 0, width = 1, learnt }: NonNullable<PlannedData['labelScale']>) {
  return { center, width, ...(learnt && { learnt: { scale: true } }) }
}

/** Names the columns and the label whose scale or mean no survey has written into the file yet. */
export function listUnlearnedScales(model: Uint8Array, data: string): string[] {
  const planned = JSON.parse(data) as PlannedData
  const waiting = readEntries(model, planned).flatMap((entry) => {
    const stored = readStoredScales(model, entry)
    return expandScales(entry).filter(({ learnt }, index) => awaitsSurvey(stored.input(index), learnt))
  })
  const names = [...new Set(waiting.map(({ name }) => name))].map((name) => `column ${quote(name)}`)
  return awaitsLabelSurvey(model, planned) ? [...names, 'the label'] : names
}

function awaitsLabelSurvey(model: Uint8Array, { labelScale }: PlannedData): boolean {
  return labelScale?.learnt === true && awaitsSurvey(readStoredScales(model).label, { scale: true })
}

/**
 * Applies survey statistics to a model produced by `applyDataSettings`. All label values share one entry. A source that
 * was published by an earlier campaign keeps the scales that it was trained with.
 */
export function withLearnedScales(
  model: Uint8Array,
  data: string,
  statistics: readonly ColumnStatistics[],
  [labels]: readonly ColumnStatistics[] = [],
): Uint8Array {
  const planned = JSON.parse(data) as PlannedData
  const { columns: surveyed = [] } = mergeInputs(listInputs(planned))
  const byName = new Map(surveyed.map(({ name }, index) => [name, statistics[index]]))
  const scaled = readEntries(model, planned).reduce(
    (bytes, entry) => withLearnedColumns(bytes, entry, byName),
    model,
  )
  if (!awaitsLabelSurvey(model, planned)) return scaled
  if (!labels?.count) {
    throw new ModelError(
      'outputs[0].scale is Standard, but the survey found no labels: upgrade the nodes, or declare a Fixed scale',
    )
  }
  return replaceLabelScale(scaled, withStatistics({ center: 0, width: 1, learnt: { scale: true } }, labels))
}

function withLearnedColumns(
  model: Uint8Array,
  entry: InputEntry,
  statistics: ReadonlyMap<string, ColumnStatistics | undefined>,
): Uint8Array {
  if (!entry.columns?.some(({ learnt }) => learnt)) return model
  const columns = entry.columns.map((column) => {
    const found = statistics.get(column.name)
    return found ? withStatistics(column, found) : column
  })
  const stored = readStoredScales(model, entry)
  const keepLearned = (scale: ValueScale, index: number): Scale => {
    const known = stored.input(index)
    return known && !awaitsSurvey(known, scale.learnt) ? known : scale
  }
  return replaceScales(model, expandScales({ ...entry, columns }).map(keepLearned), entry)
}

/** A version of a campaign with loss Model has lost its loss output, so it may now end in a probability. */
export function withClassThreshold(published: Uint8Array): Uint8Array {
  const description = descriptionIn(published)
  if (description?.classes === undefined) return published
  return withDescription(published, { ...description, ...describeClassThreshold(published, description) })
}

/** @param campaign its `reading` is the JSON of the settings for raw values, which replace those of the base version */
export function withCampaignSettings(
  published: Uint8Array,
  campaign: { readonly reading?: string | undefined } & Pick<DataDescription, 'lacksLocalParameters'>,
): Uint8Array {
  const { reading, lacksLocalParameters } = campaign
  const base = descriptionIn(published)
  if (reading === undefined && lacksLocalParameters === base?.lacksLocalParameters) return published
  const stored = reading === undefined ? base?.reading : (JSON.parse(reading) as unknown)
  return withDescription(published, { ...base, reading: stored, lacksLocalParameters })
}

function withOutputSettings(model: Uint8Array, { reconstruct, labelScale }: PlannedData): Uint8Array {
  if (reconstruct) return withAnomalyScore(model)
  return labelScale ? withScaledOutput(model, { center: 0, width: 1, ...labelScale }) : model
}

function assertNoIndices(columns: readonly PlannedColumn[], isOneHot: boolean): void {
  const column = columns.find(({ categories }) => categories)
  if (!column || isOneHot) return
  throw new ModelError(
    `column ${quote(column.name)}: reconstruct needs an input for each category, and the model takes an index`,
  )
}

/** A published version that becomes another EdgeModel's source keeps its anomaly threshold, as its weights stay. */
function describeThresholds(model: Uint8Array, planned: PlannedData): DataDescription {
  if (planned.reconstruct) return { anomaly: descriptionIn(model)?.anomaly ?? {} }
  return describeClassThreshold(model, planned)
}

/** Keeps an imported file's class weights if it has one for each class. They apply by position, not by class name. */
function keepClassWeights(model: Uint8Array, { classes }: PlannedData): DataDescription {
  const { classWeights, trainingWeights, roughWeights, nestsWeights } =
    tryCall(() => descriptionIn(model)) ?? {}
  return classWeights && classWeights.length === (classes ?? classWeights).length
    ? { classWeights, trainingWeights, roughWeights, nestsWeights }
    : {}
}

function describeClassThreshold(model: Uint8Array, settings: PlannedData | DataDescription): DataDescription {
  const threshold = findClassThreshold(model, settings)
  return threshold === undefined ? {} : { threshold }
}
