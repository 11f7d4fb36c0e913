/* Builds the evaluation graph: weighted sums of the loss and the basic metrics, and each sample's prediction. */
import { getLossActivation, type Loss } from '../../configuration.ts'
import type { GraphBuilder } from '../../graph/builder.ts'
import { type Graph, int, ints } from '../../graph/graph.ts'
import { prune } from '../../graph/prune.ts'
import { COUNTED, hasLabels, PREDICTIONS, SCORES, type TrainingManifest } from '../../manifest.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { addBaseInputs } from '../adapters/base-inputs.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { emitRaw } from '../labels/label-values.ts'
import { emitLogits, invertActivation, type ScoredPrediction } from '../labels/scoring.ts'
import { addLoss, describeReconstruction } from '../step/add-loss.ts'
import { emitForward, type Forward } from '../step/forward.ts'
import { emitLoss, type Head, listMetrics, type LossGraph, type SampleMetric } from '../step/losses.ts'

export interface EvaluationGraph {
  graph: Graph
  bytes: Uint8Array
  /** The graph's inputs. Apart from the batch size, they equal those of the training step. */
  inputs: Pick<TrainingManifest, 'input' | 'label' | 'sampleWeight'>
  described: Pick<TrainingManifest, 'evaluation' | 'metrics' | 'scoring' | 'evaluationUniforms'>
}

/** A float32 value of the graph. */
interface ShapedValue {
  value: string
  shape: readonly number[]
}

/** What metrics observe besides the loss. */
interface Observed {
  /** The loss whose metrics apply. Model has none. */
  loss: Loss
  metrics: ReturnType<LossGraph['metrics']>
  /** Maps each output that the descriptor does not list to its value. */
  unlisted: Record<string, ShapedValue>
  /** [batch]: each sample's weight in the metrics, if it differs from its weight in the loss. */
  weight?: string
}

export function buildEvaluationGraph(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: { loss: Loss },
): EvaluationGraph {
  const forward = emitForward(prepared, discovered, 'evaluation')
  const { builder, input, sampleWeight, scored, uniforms } = forward
  const { loss, label } = addLoss(prepared, forward, settings)
  const observed = observe(prepared, forward, { ...settings, graph: loss, isLabeled: hasLabels(label) })
  // A model's own loss may be NaN for a sample in which no label counts.
  const guarded = label.ignores ? zeroUnweighted(forward, loss.perSample) : loss.perSample
  const evaluation: TrainingManifest['evaluation'] = {
    loss: weightedSum(builder, guarded, sampleWeight, 'loss_sum'),
    weight: builder.sumAll(sampleWeight),
  }
  for (const [metric, perSample] of Object.entries(observed.metrics))
    evaluation[metric as SampleMetric] = weightedSum(
      builder,
      perSample,
      observed.weight ?? sampleWeight,
      `${metric}_sum`,
    )
  const sums = Object.values(evaluation).filter((name) => name !== undefined)
  const outputs = [
    ...sums.map((name) => ({ name, type: 'float32' as const, shape: [] })),
    ...Object.entries(observed.unlisted).map(([name, { value, shape }]) => {
      builder.append({ op: 'Identity', name, inputs: [value], outputs: [name], attributes: {} })
      return { name, type: 'float32' as const, shape }
    }),
  ]
  const graph = addBaseInputs(prune(builder, outputs), prepared.base)
  return {
    graph,
    bytes: writeModel(graph, 'evaluation', COMPILED_OPSET),
    inputs: { input, label, sampleWeight },
    described: {
      evaluation,
      metrics: listMetrics(observed.loss),
      ...(scored && { scoring: scored.scoring }),
      ...(uniforms.length > 0 && {
        evaluationUniforms: uniforms.map(({ name, shape }) => ({ name, shape: [...shape] })),
      }),
    },
  }
}

function weightedSum(builder: GraphBuilder, perSample: string, weight: string, base: string): string {
  return builder.add('ReduceSum', [builder.add('Mul', [perSample, weight])], { keepdims: int(0) }, base)
}

function zeroUnweighted({ builder, sampleWeight }: Forward, perSample: string): string {
  const zero = builder.scalar(0)
  return builder.add('Where', [builder.add('Greater', [sampleWeight, zero]), perSample, zero])
}

function observe(
  { output, classAxis = 1, probabilities, supervision = {} }: PreparedModel,
  forward: Forward,
  { loss, graph, isLabeled }: { loss: Loss; graph: LossGraph; isLabeled: boolean },
): Observed {
  const { builder, scored } = forward
  const { reconstruction, scale } = supervision
  const anomalies = reconstruction && observeReconstruction(describeReconstruction(builder, reconstruction))
  if (scored) {
    const observed = observePrediction(forward, scored, scale)
    return { ...observed, unlisted: { ...anomalies?.unlisted, ...observed.unlisted } }
  }
  if (anomalies) return anomalies
  if (!isLabeled || loss.type === 'Model') return { loss, metrics: {}, unlisted: {} }
  const z = invertActivation(builder, output, probabilities)
  const head = { builder, z, shape: builder.shape(output), classAxis, scale }
  return { loss, metrics: graph.metrics(), unlisted: { [PREDICTIONS]: emitPredictions(loss, head) } }
}

function observeReconstruction(head: Head): Observed {
  const loss = { type: 'MeanSquaredError' } as const
  const { perSample, metrics } = emitLoss(loss, head)
  return {
    loss,
    metrics: metrics(),
    unlisted: { [SCORES]: { value: perSample, shape: head.shape.slice(0, 1) } },
  }
}

/** Scores the prediction of a model with its own loss against the first label input. */
function observePrediction(
  { builder, labelInputs, sampleWeight }: Forward,
  scored: ScoredPrediction,
  scale: Head['scale'],
): Observed {
  const { loss, label } = scored.scoring
  if (!labelInputs?.first) throw new Error('unreachable: a scored prediction has labels')
  const values = builder.reshape(labelInputs.first.values, label.shape)
  const ignored = labelInputs.first.ignored && builder.reshape(labelInputs.first.ignored, label.shape)
  const head: Head = {
    builder,
    z: emitLogits(builder, scored),
    shape: builder.shape(scored.output),
    y: label.type === 'int32' ? builder.cast(values, 'int64') : values,
    classAxis: scored.classAxis,
    scale: getLossActivation(loss) ? undefined : scale,
    ignored,
  }
  const observed = { loss, metrics: emitLoss(loss, head).metrics() }
  const unlisted = { [PREDICTIONS]: emitPredictions(loss, head) }
  if (ignored === undefined) return { ...observed, unlisted }
  const counts = builder.cast(builder.add('Not', [ignored]), 'float32')
  const counted = builder.reduceSum(builder.reshape(counts, [label.shape[0] ?? 1, -1]), [1], false)
  const weight = builder.add('Mul', [counted, sampleWeight])
  return {
    ...observed,
    weight,
    unlisted: { ...unlisted, [COUNTED]: { value: builder.sumAll(weight), shape: [] } },
  }
}

/** Returns logits with the class axis last, or numbers in raw units. */
function emitPredictions(loss: Loss, { builder, z, shape, classAxis, scale }: Omit<Head, 'y'>): ShapedValue {
  if (loss.type !== 'SoftmaxCrossEntropy') return { value: emitRaw(builder, z, scale), shape }
  if (classAxis === shape.length - 1) return { value: z, shape }
  const others = shape.map((_, axis) => axis).filter((axis) => axis !== classAxis)
  const perm = [...others, classAxis]
  return {
    value: builder.add('Transpose', [z], { perm: ints(perm) }),
    shape: perm.map((axis) => shape[axis] ?? 1),
  }
}
