/* Decides how metrics read the prediction of a model that computes its own loss: as classes, flags or numbers. */
import { ModelError } from '../../errors.ts'
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { quote } from '../../graph/graph.ts'
import { elementCount, type Scoring } from '../../manifest.ts'
import { ActivationMatcher, type FinalActivation } from '../../onnx/final-activation.ts'
import { findClassAxis } from '../frontend/class-axis.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import type { Supervision } from './supervision.ts'

export interface ScoredPrediction {
  readonly output: string
  readonly scoring: Scoring
  readonly classAxis: number
  readonly ending: FinalActivation | undefined
}

/** Returns undefined if there is no prediction to compare with the first label input, unless the user named one. */
export function findScoredPrediction(
  prepared: PreparedModel,
  discovered: Discovered,
): ScoredPrediction | undefined {
  const { ownLoss, reconstruction } = prepared.supervision ?? {}
  if (!ownLoss?.prediction) return undefined
  const { prediction, labels } = ownLoss
  const [label] = labels
  const found =
    label === undefined ? undefined : match({ ...prepared, output: prediction.name }, discovered, label)
  if (found || !prediction.isNamed || reconstruction) return found
  const describe = (name: string): string =>
    `${discovered.types.get(name)} [${['batch', ...(discovered.shapes.get(name) ?? []).slice(1)].join(', ')}]`
  const problem =
    label === undefined
      ? 'the model takes no labels'
      : `it is ${describe(prediction.name)}, and the first label input, ${quote(label)}, is ${describe(label)}`
  throw new ModelError(
    `output is ${quote(prediction.name)}, but metrics cannot score it: ${problem}. They need one float32 number per ` +
      'label, or one per class and integer label; leave output out to measure only the loss',
  )
}

function match(prepared: PreparedModel, discovered: Discovered, label: string): ScoredPrediction | undefined {
  const { output, nodes, supervision } = prepared
  const [shape = [], labelShape = []] = [output, label].map((name) => discovered.shapes.get(name))
  if (discovered.types.get(output) !== 'float32' || shape[0] !== labelShape[0]) return undefined
  const ending = new ActivationMatcher(nodes, discovered.constants).findFinalActivation(output)
  const type = discovered.types.get(label)
  const perLabel = elementCount(shape) / elementCount(labelShape)
  if (perLabel === 1) return matchElementwise({ output, ending, shape, isBool: type === 'bool' }, supervision)
  if (type === 'float32' && supervision?.ownLoss?.classes === undefined) return undefined
  return matchClasses(prepared, discovered, { ending, classes: perLabel })
}

interface Elementwise {
  output: string
  ending: FinalActivation | undefined
  shape: Shape
  isBool: boolean
}

/** Probabilities over classes, with one-hot or soft labels, fit none of the metrics. */
function matchElementwise(
  { output, ending, shape, isBool }: Elementwise,
  { ownLoss, scale }: Supervision = {},
): ScoredPrediction | undefined {
  if (ending?.kind === 'Softmax') return undefined
  const isBinary =
    isBool || ownLoss?.classes === 2 || ownLoss?.holds === 'Logits' || (ending !== undefined && !scale)
  if (!isBinary && ownLoss?.holds === 'Other' && !ownLoss.prediction?.isNamed) return undefined
  const scoring: Scoring = {
    loss: { type: isBinary ? 'BinaryCrossEntropy' : 'MeanSquaredError' },
    label: { shape: [...shape], type: 'float32' },
  }
  return { output, scoring, classAxis: 1, ending: isBinary ? ending : undefined }
}

function matchClasses(
  prepared: PreparedModel,
  discovered: Discovered,
  { ending, classes }: { ending: FinalActivation | undefined; classes: number },
): ScoredPrediction | undefined {
  const { output } = prepared
  const shape = discovered.shapes.get(output) ?? []
  const softmax = ending?.kind === 'Softmax' ? ending : undefined
  const traced = findClassAxis(prepared, discovered, softmax)
  const classAxis =
    typeof traced === 'number' && shape[traced] === classes ? traced : shape.indexOf(classes, 1)
  if (classAxis < 0) return undefined
  const scoring: Scoring = {
    loss: { type: 'SoftmaxCrossEntropy' },
    label: { shape: shape.toSpliced(classAxis, 1), type: 'int32', classes },
  }
  return { output, scoring, classAxis, ending }
}

/** Keeps the logarithm of a probability of 0 finite. scikit-learn's log_loss uses this bound for float64. */
const MIN_PROBABILITY = Number.EPSILON

/** Recovers logits from the prediction. The model's loss reads the activation, so it cannot be stripped. */
export function emitLogits(builder: GraphBuilder, { output, ending }: ScoredPrediction): string {
  if (!ending) return output
  if (ending.after.length === 0) return ending.logits
  const last = ending.after.findLast(({ node }) => node.op === 'Log' || node.op === 'Exp')?.node.op
  const isLogarithm = last === undefined ? ending.form === 'logarithms' : last === 'Log'
  return invertActivation(builder, isLogarithm ? builder.add('Exp', [output]) : output, ending.kind)
}

/** Returns logits. Without an activation, `probability` already holds them. */
export function invertActivation(
  builder: GraphBuilder,
  probability: string,
  activation: FinalActivation['kind'] | undefined,
): string {
  if (!activation) return probability
  const log = (value: string): string =>
    builder.add('Log', [builder.add('Max', [value, builder.scalar(MIN_PROBABILITY)])])
  if (activation === 'Softmax') return log(probability)
  return builder.add('Sub', [log(probability), log(builder.add('Sub', [builder.scalar(1), probability]))])
}
