/* Lists a model's inputs, outputs, operators, parameters and training problems. Needs no training configuration. */
import { sumBy } from '#util/sum.ts'
import type { ValueInfo } from '#training/graph/graph.ts'
import {
  checkOwnLoss,
  checkTrainability,
  hasOwnLoss,
  type OwnLoss,
  type TrainabilityResult,
} from '#training/compiler/trainability.ts'
import { summarizeFrozen, collectHints, type FrozenSummary } from '#training/compiler/hints.ts'
import { ANOMALY_SCORE, type DescribedInput, parseDescription } from '#training/data/data-description.ts'
import { listInputs, mergeInputs } from '#training/data/inputs.ts'
import type { MediaDescription } from '#training/data/media.ts'
import { elementCount } from '#training/manifest.ts'
import type { Model } from '#training/onnx/read.ts'
import { LOSS_OUTPUT } from '#training/onnx/transforms/detached-loss.ts'
import { FOLDABLE_OPERATORS, OPERATORS } from '#training/operators/index.ts'
import {
  type FoundParameters,
  getFrameworkNames,
  type ModelParameter,
} from '#training/compiler/frontend/parameters.ts'
import { listParameters, selectOutput } from '#training/compiler/frontend/prepare.ts'
import { type BackboneReport, countOperators } from '#training/compiler/report.ts'
import { describeEnsemble, type Ensemble } from './ensemble.ts'

/** Whether an operator has a gradient. 'constants' and 'no' are usable only where no gradient passes through. */
export type Gradient = 'yes' | 'constants' | 'no'

/** learns: updated by gradient. state: updated without a gradient. constant: never updated. */
export type ParameterRole = 'learns' | 'state' | 'constant'

/** `image` or `audio` is set if the file describes such an input, as a published version does. */
export interface Inspection extends MediaDescription {
  trainable: boolean
  problems: string[]
  opset: number
  nodes: number
  inputs: ValueInfo[]
  /** What each input takes, if the file describes several, as a published version does. */
  namedInputs?: DescribedInput[]
  outputs: (ValueInfo | { name: string })[]
  /** Set if the model was checked for loss Model: its loss output, and the inputs that take labels, in order. */
  loss?: { output: string; labels: string[] }
  operators: { operator: string; count: number; gradient: Gradient }[]
  /** The float32 initializers, plus any parameters that were split out of an initializer. */
  parameters: { name: string; knownAs?: string; shape: number[]; part: ParameterRole }[]
  elements: Record<ParameterRole, number>
  /** The parameters that each `frozen` pattern matched. */
  frozen: FrozenSummary[]
  /** Counts of the tensors that the metadata `tributary.tensors` lists. */
  recorded?: { tensors: number; frozen: number; buffers: number; tied: number }
  /** The frozen layers whose features nodes cache, if the EdgeModel declares the input as an image or audio. */
  backbone?: BackboneReport
  /** Set if the model is a tree ensemble. `trainable` and `problems` are about gradients, which trees do not need. */
  ensemble?: Ensemble
  /** Suggestions for re-exporting the model, one sentence each. */
  hints: string[]
  /** Limits of the exporter that the file gives no evidence for or against. */
  notes: string[]
}

export interface InspectOptions {
  readonly frozen?: readonly string[]
  readonly output?: string
  readonly lossOutput?: string
  readonly labels?: string[]
}

const REQUIRES_GRAD =
  'PyTorch does not export requires_grad=False: every parameter marked "learns" is trained unless frozenParameters lists it; tributary_fl.torch.export records it'

interface Trial extends TrainabilityResult, Pick<Inspection, 'loss'> {
  /** The model with its stored loss, if that is trained. */
  model: Model
  /** The same model with only the trained output. */
  trained: Model
}

async function runTrial(given: Model, options: InspectOptions): Promise<Trial> {
  const { output, lossOutput, labels } = options
  if (lossOutput !== undefined || labels !== undefined) return await runOwnLossTrial(given, options)
  if (output !== undefined || !hasOwnLoss(given)) return await runPlainTrial(given, options)
  const own = await runOwnLossTrial(given, options)
  if (own.problems.length === 0 || own.model.outputs.length > 1) return own
  // The only output may be a prediction that is named "loss", such as packet loss.
  const plain = await runPlainTrial(given, options)
  return plain.problems.length === 0 ? plain : own
}

async function runPlainTrial(given: Model, { frozen = [], output }: InspectOptions): Promise<Trial> {
  const others = given.outputs.filter(({ name }) => name !== ANOMALY_SCORE)
  const trained = selectOutput(
    given,
    output ?? (others.length === 1 && given.outputs.length > 1 ? others[0]?.name : undefined),
  )
  return { model: given, trained, ...(await checkTrainability(trained, frozen)) }
}

async function runOwnLossTrial(
  given: Model,
  { frozen = [], output, lossOutput, labels }: InspectOptions,
): Promise<Trial> {
  const loss = { type: 'Model', output: lossOutput, labels } as const
  const result = await checkOwnLoss(given, { loss, output, frozen: [...frozen] })
  const model = given.storedLoss?.read() ?? given
  const names = {
    output: LOSS_OUTPUT,
    labels: [],
    ...given.storedLoss,
    ...withoutUndefined(result.ownLoss ?? loss),
  }
  const trained = selectOutput(model, names.output)
  return { ...result, model, trained, loss: { output: names.output, labels: [...names.labels] } }
}

function withoutUndefined({ output, labels }: OwnLoss): { output?: string; labels?: string[] } {
  return { ...(output !== undefined && { output }), ...(labels && { labels }) }
}

export async function inspectModel(given: Model, options: InspectOptions): Promise<Inspection> {
  const { frozen = [] } = options
  const { model, trained, problems, warnings, loss, backbone } = await runTrial(given, options)
  const ensemble = describeEnsemble(given)
  const found = listParameters(trained, frozen)
  const parameters = describeParameters(trained, found)
  const total = (part: ParameterRole): number =>
    sumBy(parameters, (parameter) => (parameter.part === part ? elementCount(parameter.shape) : 0))
  return {
    trainable: problems.length === 0,
    problems,
    opset: model.opset,
    nodes: model.nodes.length,
    inputs: [...model.inputs],
    ...describeInputs(given),
    outputs: [...model.outputs],
    ...(loss && { loss }),
    operators: [...countOperators(model)]
      .map(([operator, count]) => ({ operator, count, gradient: getGradientSupport(operator) }))
      .sort((a, b) => (a.operator < b.operator ? -1 : 1)),
    parameters,
    elements: { learns: total('learns'), state: total('state'), constant: total('constant') },
    frozen: problems.length === 0 ? summarizeFrozen(frozen, found.frozen) : [],
    ...(backbone && { backbone }),
    ...(ensemble && { ensemble }),
    hints: [...new Set([...warnings, ...collectHints(trained, found)])],
    ...describeRecord(model, frozen),
  }
}

function describeInputs({ dataDescription }: Model): Pick<Inspection, 'image' | 'audio' | 'namedInputs'> {
  const description = parseDescription(dataDescription)
  const { image, audio } = mergeInputs(listInputs(description))
  return {
    ...(image && { image }),
    ...(audio && { audio }),
    ...(description?.inputs && { namedInputs: description.inputs }),
  }
}

function describeRecord(
  { metadata }: Model,
  patterns: readonly string[],
): Pick<Inspection, 'recorded' | 'notes'> {
  if (!metadata.record)
    return { notes: metadata.isFromPyTorch && patterns.length === 0 ? [REQUIRES_GRAD] : [] }
  const { names, frozen, buffers, tied } = metadata.record
  return {
    recorded: { tensors: names.length, frozen: frozen.size, buffers: buffers.size, tied: tied.size },
    notes: [],
  }
}

function getGradientSupport(operator: string): Gradient {
  if (OPERATORS.has(operator)) return 'yes'
  return FOLDABLE_OPERATORS.has(operator) ? 'constants' : 'no'
}

function describeParameters(model: Model, { parameters, frozen }: FoundParameters): Inspection['parameters'] {
  const names = getFrameworkNames(model)
  const known = new Set([...parameters, ...frozen].map(({ initializer }) => initializer))
  const constants = [...model.initializers].filter(
    ([name, { type }]) => type === 'float32' && !known.has(name),
  )
  const describeParameter = (
    parameter: ModelParameter,
    part: ParameterRole,
  ): Inspection['parameters'][number] => ({
    name: parameter.name,
    ...names.getAlias(parameter),
    shape: [...parameter.value.shape],
    part,
  })
  return [
    ...parameters.map((parameter) => describeParameter(parameter, parameter.trainable ? 'learns' : 'state')),
    ...frozen.map((parameter) => describeParameter(parameter, 'constant')),
    ...constants.map(([name, { shape }]) => ({ name, shape: [...shape], part: 'constant' as const })),
  ]
}
