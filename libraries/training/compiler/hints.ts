/* Warns if a model will train differently than in its original framework, and suggests export settings. */
import { formatList } from '#util/text/shorten.ts'
import { isGeneratedName } from '../onnx/exporter-metadata.ts'
import type { FrameworkNames } from '../onnx/framework-names.ts'
import { quote, type TensorValue } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import type { Model } from '../onnx/read.ts'
import { isRandom } from '../operators/random.ts'
import { findMovedStatistics, listPossibleBuffers } from './frontend/exporter-effects.ts'
import {
  type FoundParameters,
  getFrameworkNames,
  type FrozenParameter,
  type ModelParameter,
} from './frontend/parameters.ts'

/** The number of tensors and elements that one `frozen` pattern matches. */
export interface FrozenSummary {
  pattern: string
  tensors: number
  elements: number
}

export function summarizeFrozen(
  patterns: readonly string[],
  frozen: readonly FrozenParameter[],
): FrozenSummary[] {
  return patterns.map((pattern) => {
    const matching = frozen.filter((parameter) => parameter.patterns.includes(pattern))
    const elements = matching.reduce((sum, { value }) => sum + elementCount(value.shape), 0)
    return { pattern, tensors: matching.length, elements }
  })
}

const NEW_EXPORTER = 'dynamo=True, optimize=False'

/** `model` must be the unmodified model, because the parameters refer to its nodes by index. */
export function collectHints(model: Model, found: FoundParameters): string[] {
  const names = getFrameworkNames(model)
  const all = listTrainable(found)
  const { names: moved, isPretrained } = findMovedStatistics(model)
  return [
    ...collectWarnings(model, found),
    ...(isPretrained ? [] : movedStatisticsHints(moved)),
    ...partlyFrozenHints(found, names),
    ...sharedWeightHints(all, names),
    ...randomnessHints(model),
  ]
}

/**
 * Returns the hints that a campaign shows: those that say that the export changed what is trained.
 * @param trained the parameters of the training graph, which differ from the model's own if it has adapters
 */
export function collectWarnings(
  model: Model,
  found: FoundParameters,
  trained: readonly ModelParameter[] = found.parameters,
): string[] {
  const all = listTrainable(found)
  const initializers = new Set(trained.map(({ initializer }) => initializer))
  const changing = all.filter(({ initializer }) => initializers.has(initializer))
  const buffers = describeBuffers(model, trained)
  const { names: moved, isPretrained } = findMovedStatistics(model)
  return [
    ...(buffers === undefined ? [] : [buffers]),
    ...(isPretrained ? movedStatisticsHints(moved) : []),
    ...untiedWeightHints(model, all),
    ...precomputedHints(model, changing),
    ...foldedNormHints(changing),
    ...droppedHints(model, all, getFrameworkNames(model)),
    ...lostSettingHints(model),
  ]
}

function listTrainable({ parameters, frozen }: FoundParameters): ModelParameter[] {
  return [...parameters, ...frozen].filter(({ trainable }) => trainable)
}

/** Also explains a divergence: training a fixed filter bank or a variance often produces NaN. */
export function describeBuffers(model: Model, trained: readonly ModelParameter[]): string | undefined {
  const patterns = listPossibleBuffers(
    model,
    trained.filter(({ initializer }) => model.initializers.has(initializer)),
  )
  if (patterns.length === 0) return undefined
  return (
    `treated as trainable: ${formatNames(patterns)}; add any that are buffers in PyTorch to frozenParameters, or ` +
    `export with ${NEW_EXPORTER}, which marks buffers`
  )
}

function movedStatisticsHints(names: readonly string[]): string[] {
  if (names.length === 0) return []
  return [
    `exporting with training=TRAINING ran the example input through BatchNormalization and changed its statistics ` +
      `(${formatNames(names)}); reload a pretrained model, and export it after eval() with ${NEW_EXPORTER}`,
  ]
}

function lostSettingHints({ metadata: { lostDropouts, lostSmoothing } }: Model): string[] {
  const dropout = `the exporter removed Dropout (${formatNames(lostDropouts)}); to train with it, call train() on the Dropout layers before exporting`
  const smoothing = `the exporter ignored label_smoothing (${formatNames(lostSmoothing)}); write that loss with log_softmax`
  return [...(lostDropouts.length > 0 ? [dropout] : []), ...(lostSmoothing.length > 0 ? [smoothing] : [])]
}

/** Stochastic depth and variational autoencoders use the same operators, so the compiler cannot tell them apart. */
function randomnessHints({ nodes }: Model): string[] {
  const drawn = nodes.filter(isRandom).map(({ outputs: [name = ''] }) => name)
  if (drawn.length === 0) return []
  return [
    `the published model also draws random numbers, so its predictions vary: ${formatNames(drawn)}; export stochastic ` +
      'depth with a probability of 0',
  ]
}

function partlyFrozenHints({ parameters, frozen }: FoundParameters, names: FrameworkNames): string[] {
  const layers = new Set(frozen.map((parameter) => names.getLayer(parameter)))
  const trainable = parameters
    .filter((parameter) => parameter.trainable && layers.has(names.getLayer(parameter)))
    .map((parameter) => names.getNames(parameter).join(' and '))
  if (trainable.length === 0) return []
  return [`some layers are only partly frozen; still trainable: ${formatNames(trainable)}`]
}

/** A shared parameter may be intentional (a tied embedding) or the result of an exporter deduplicating equal values. */
function sharedWeightHints(all: readonly ModelParameter[], names: FrameworkNames): string[] {
  return all.flatMap((parameter) => {
    const layers = names.listLayers(parameter)
    if (layers.length < 2) return []
    const which = `the layers ${formatNames(layers)} share one weight, ${quote(parameter.name)}`
    if (names.isCertain(parameter)) return [which]
    return [`${which}; if each has its own in the framework, export with ${NEW_EXPORTER}`]
  })
}

/** Finds a framework parameter stored in two initializers because the exporter transposed it for one use. */
function untiedWeightHints({ metadata }: Model, all: readonly ModelParameter[]): string[] {
  const named = Map.groupBy(
    all.filter(({ initializer }) => !isGeneratedName(initializer)),
    ({ value }) => value.shape.join(),
  )
  return all.flatMap((parameter) => {
    if (!isGeneratedName(parameter.initializer) || parameter.value.shape.length !== 2) return []
    const sources = metadata.foldedFrom.get(parameter.initializer) ?? []
    const other = named
      .get(parameter.value.shape.toReversed().join())
      ?.find((each) => sources.includes(each.initializer) || isTransposeOf(parameter.value, each.value))
    if (!other) return []
    return [
      `${quote(parameter.name)} starts as the transpose of ${quote(other.name)} but is trained separately; to keep ` +
        `them tied, export with ${NEW_EXPORTER}`,
    ]
  })
}

function isTransposeOf({ shape, data }: TensorValue, other: TensorValue): boolean {
  const [rows = 0, columns = 0] = shape
  return data.every(
    (element: number | bigint, at: number) =>
      element === other.data[(at % columns) * rows + Math.floor(at / columns)],
  )
}

/** Data-movement operators. Training such an operator's output is equivalent to training its input parameter. */
const DATA_MOVEMENT =
  /^(alias|cat|clone|contiguous|detach|embedding|expand|flatten|permute|reshape|select|slice|squeeze|stack|t|transpose|unsqueeze|view)(_\d+)?$/

/** Finds values that the exporter precomputed from parameters, such as the exponential of a learned scale. */
function precomputedHints({ metadata }: Model, all: readonly ModelParameter[]): string[] {
  return all
    .filter(
      ({ initializer }) =>
        !metadata.parameters.has(initializer) &&
        !isGeneratedName(initializer) &&
        !DATA_MOVEMENT.test(initializer),
    )
    .flatMap(({ initializer }) => {
      const sources = (metadata.foldedFrom.get(initializer) ?? []).filter((name) =>
        metadata.parameters.has(name),
      )
      if (sources.length === 0) return []
      return [
        `${quote(initializer)} was computed from ${formatNames(sources)} and is trained in its place; export with ${NEW_EXPORTER}`,
      ]
    })
}

/**
 * Detects folded normalization layers by tensor names. PyTorch's older exporter renames a convolution weight only if it
 * has recomputed the weight. TensorFlow's converter keeps batchnorm names on the derived scale and bias.
 */
function foldedNormHints(all: readonly ModelParameter[]): string[] {
  const inPyTorch = all.filter(({ initializer }) => initializer.startsWith('onnx::Conv'))
  const inTensorFlow = all.flatMap(({ initializer }) => initializer.split('/batchnorm/').slice(0, -1))
  const without = 'deep models train poorly without it'
  return [
    ...(inPyTorch.length === 0
      ? []
      : [
          `BatchNormalization was folded into convolutions (${formatNames(inPyTorch.map(({ name }) => name))}); ${without}: ` +
            `export with ${NEW_EXPORTER}`,
        ]),
    ...(inTensorFlow.length === 0
      ? []
      : [
          `TensorFlow made a plain scale and bias of BatchNormalization (${formatNames([...new Set(inTensorFlow)])}); ${without}: ` +
            'LayerNormalization stays as it is',
        ]),
  ]
}

/** Finds parameters that PyTorch's newer exporter lists but does not store in any initializer. */
function droppedHints(model: Model, all: readonly ModelParameter[], names: FrameworkNames): string[] {
  const { parameters, operands, layers, foldedFrom } = model.metadata
  if (operands.size === 0) return []
  const present = new Set([
    ...model.initializers.keys(),
    ...[...foldedFrom.values()].flat(),
    ...all.flatMap((each) => names.getNames(each)),
  ])
  // The exporter uses only one name for a parameter shared by two layers. Do not report the other name as dropped.
  const renamed = new Set(
    [...operands].flatMap(([output, taken]) => {
      const layer = layers.get(output) ?? ''
      return layer !== '' && taken.some((name) => !name.startsWith(`${layer}.`)) ? [layer] : []
    }),
  )
  const dropped = [...parameters].filter(
    (name) => !present.has(name) && !renamed.has(name.slice(0, Math.max(0, name.lastIndexOf('.')))),
  )
  if (dropped.length === 0) return []
  return [
    `the exporter dropped ${formatNames(dropped)}: it folds BatchNormalization and removes additions of 0 and multiplications by 1; export with ${NEW_EXPORTER}`,
  ]
}

const formatNames = (names: readonly string[]): string => formatList(names.map(quote), 5)
