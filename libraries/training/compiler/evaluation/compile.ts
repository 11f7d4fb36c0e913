/*
 * Compiles a model for evaluation alone, so it needs neither gradients nor weights that could train. The weights stay
 * inside the graph. The result has the form of a training compilation, with one unused parameter and a stub as its step.
 */
import * as z from 'zod'

import { type Loss, readConfiguration, type TrainingConfiguration } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { elementCount, type TrainingManifest } from '../../manifest.ts'
import { ActivationMatcher } from '../../onnx/final-activation.ts'
import type { Model } from '../../onnx/read.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { analyzeModel, type AnalyzedModel } from '../analyze.ts'
import { hasMediaInput } from '../backbone/split.ts'
import { BatchSizeError } from '../batch-size.ts'
import type { CompiledModel } from '../compile.ts'
import { warnAboutBatchLoss } from '../labels/batch-loss.ts'
import { checkClassCount } from '../labels/class-count.ts'
import { prepareSupervised, readDataSettings } from '../labels/resolve.ts'
import { findClassScores, warnAboutClassOrder, withNumberedClasses } from './classifiers.ts'
import type { EvaluationGraph } from './graph.ts'
import { buildEvaluation, shrinkEvaluation } from './sizing.ts'
import { hasOwnLoss } from '../trainability.ts'

/** The settings of a training configuration that affect evaluation. `readConfiguration` validates their values. */
const Settings = z
  .object({
    loss: z.unknown(),
    output: z.unknown(),
    batchSize: z.unknown(),
    evaluationBatchSize: z.unknown(),
    threads: z.unknown(),
    memoryLimitBytes: z.unknown(),
  })
  .partial()

const DEFAULT_BATCH_SIZE = 32
/** Larger batches of images or audio are no faster, and their activations would fill a pod. */
const MAX_MEDIA_BATCH_SIZE = 4
const UNUSED = 'tributary.unused'
const MEAN_SQUARED_ERROR = { type: 'MeanSquaredError' } as const

type Analysis = AnalyzedModel & { warnings: string[] }

/** @param configuration any subset of a training configuration. Without a loss, the model decides. */
export async function compileEvaluation(
  source: Model,
  configuration: unknown,
): Promise<Omit<CompiledModel, 'report'> & { arenaBytes: number }> {
  const given = Settings.parse(configuration)
  const model = withNumberedClasses(source)
  const scores = findClassScores(model)
  const output = given.output ?? scores
  const settings = readConfiguration({
    loss: hasOwnLoss(model) ? { type: 'Model' } : MEAN_SQUARED_ERROR,
    optimizer: { type: 'SGD' },
    batchSize: DEFAULT_BATCH_SIZE,
    ...given,
    ...(output !== undefined && { output }),
  })
  const analyzed = await (given.loss === undefined ? inferLoss : analyze)(model, settings)
  const { settings: final, warnings } = analyzed
  const baseline = await buildEvaluation(analyzed, final.batchSize)
  const evaluation = await shrinkEvaluation(final.memoryLimitBytes ?? Infinity, baseline, analyzed)
  const manifest = describeEvaluation(final, evaluation)
  return {
    trainingStep: writeStub(),
    evaluation: evaluation.bytes,
    arenaBytes: evaluation.arenaBytes,
    manifest,
    initialParameters: new Uint8Array(Float32Array.BYTES_PER_ELEMENT),
    warnings: [
      ...checkClassCount(model, manifest),
      ...warnAboutClassOrder(source),
      ...warnAboutBatchLoss({ ...analyzed, settings: { ...final, batchSize: evaluation.batchSize } }),
      ...warnings,
    ],
  }
}

/** The batch size does not affect the results, so a model that runs with only one size gets that size. */
async function analyze(model: Model, given: TrainingConfiguration, isTrial = false): Promise<Analysis> {
  const run = async (batchSize: number): Promise<Analysis> => {
    const sized = { ...given, batchSize, evaluationBatchSize: undefined }
    const { prepared, settings } = prepareSupervised(model, sized, { forwardOnly: true })
    // A trial with a numeric loss only finds the shapes, so it must not be held against declared scores.
    const { holds, ...undeclared } = prepared.supervision ?? {}
    const hidesScores = isTrial && holds !== 'Values' && !undeclared.ownLoss
    return analyzeModel(hidesScores ? { ...prepared, supervision: undeclared } : prepared, settings)
  }
  const largest = hasMediaInput(model) ? MAX_MEDIA_BATCH_SIZE : Infinity
  try {
    return await run(given.evaluationBatchSize ?? Math.min(given.batchSize, largest))
  } catch (error) {
    if (error instanceof BatchSizeError) return run(error.workingSize)
    throw error
  }
}

async function inferLoss(model: Model, given: TrainingConfiguration): Promise<Analysis> {
  const analyzed = await analyze(model, given, true)
  const { settings, whole } = analyzed
  const { ownLoss, reconstruction, scale } = whole.supervision ?? {}
  if (ownLoss ?? reconstruction ?? scale) return analyzed
  const { classes, steps, holds } = readDataSettings(model).description
  if (holds === 'Values') return analyzed
  if (whole.output === findClassScores(model))
    return analyze(model, { ...settings, loss: chooseClassLoss(analyzed) })
  const loss = inferClassLoss(analyzed, classes?.length) ?? (holds && chooseClassLoss(analyzed, steps))
  if (loss) return analyze(model, { ...settings, loss })
  return steps === undefined ? withGuessedLoss(model, analyzed) : analyzed
}

/** For declared scores without declared classes: one score per step is a yes/no label. */
function chooseClassLoss({ whole, discovered }: AnalyzedModel, steps = 1): Loss {
  const size = elementCount(discovered.shapes.get(whole.output)?.slice(1) ?? [])
  return { type: size === steps ? 'BinaryCrossEntropy' : 'SoftmaxCrossEntropy' }
}

/** A wrong guess cannot give a wrong result, because nodes then find another number of label columns. */
async function withGuessedLoss(model: Model, numeric: Analysis): Promise<Analysis> {
  const { settings, whole, discovered } = numeric
  const [, size = 1, ...further] = discovered.shapes.get(whole.output) ?? []
  const isLogits = size > 1 && further.length === 0
  const analyzed = isLogits
    ? await analyze(model, { ...settings, loss: { type: 'SoftmaxCrossEntropy' } })
    : numeric
  const warning =
    `output ${quote(whole.output)} is evaluated with ${analyzed.settings.loss.type}, going by its shape, because it ` +
    'ends in no Softmax or Sigmoid and the EdgeModel declares no classes; set training.loss to choose the loss'
  return { ...analyzed, warnings: [...analyzed.warnings, warning] }
}

function inferClassLoss({ whole, discovered }: AnalyzedModel, classes: number | undefined): Loss | undefined {
  const ending = new ActivationMatcher(whole.nodes, discovered.constants).findFinalActivation(whole.output)
  if (ending) return { type: ending.kind === 'Softmax' ? 'SoftmaxCrossEntropy' : 'BinaryCrossEntropy' }
  if (classes === undefined) return undefined
  const sample = discovered.shapes.get(whole.output)?.slice(1) ?? []
  if (sample.includes(classes)) return { type: 'SoftmaxCrossEntropy' }
  if (classes === 2 && (elementCount(sample) === 1 || sample.length > 1))
    return { type: 'BinaryCrossEntropy' }
  throw new ModelError(
    `the EdgeModel declares ${classes} classes, but output ${quote(whole.output)} is ` +
      `[${['batch', ...sample].join(', ')}]; set training.loss to choose the loss`,
  )
}

export function describeEvaluation(
  { loss, optimizer, objective, threads }: TrainingConfiguration,
  { inputs, described, batchSize }: EvaluationGraph & { batchSize: number },
): TrainingManifest {
  const parameter = {
    name: UNUSED,
    shape: [1],
    offset: 0,
    trainable: true,
    output: UNUSED,
    initializer: UNUSED,
  }
  return {
    version: 1,
    loss,
    optimizer,
    objective,
    threads,
    batchSize,
    evaluationBatchSize: batchSize,
    ...inputs,
    ...described,
    update: 'Host',
    shards: 1,
    stepsPerCall: 1,
    rows: 'rows',
    training: { loss: UNUSED },
    parameters: [parameter],
    parameterCount: 1,
    trainableCount: 1,
    uniforms: [],
    normals: [],
    state: [],
    constants: [],
  }
}

/** Nodes load a training step with every model. This one fails if it is ever run, as nothing feeds its input. */
function writeStub(): Uint8Array {
  const input = { name: 'evaluation_only', type: 'float32', shape: [1] } as const
  const node = { op: 'Identity', name: '', inputs: [input.name], outputs: [UNUSED], attributes: {} }
  const graph = { inputs: [input], outputs: [{ name: UNUSED }], initializers: new Map(), nodes: [node] }
  return writeModel(graph, 'no-training-step', COMPILED_OPSET)
}
