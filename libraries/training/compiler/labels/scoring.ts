/* Decides how metrics read the prediction of a model that computes its own loss: as classes, flags or numbers. */
import { getLossActivation } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { quote } from '../../graph/graph.ts'
import { elementCount, type Scoring } from '../../manifest.ts'
import { ActivationMatcher, type FinalActivation, isLogarithm } from '../../onnx/final-activation.ts'
import { findClassAxis } from '../frontend/class-axis.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import type { Supervision } from './supervision.ts'

export interface ScoredPrediction {
  readonly output: string
  readonly scoring: Scoring
  readonly classAxis: number
  readonly ending: FinalActivation | undefined
  /** Set if the output is declared to hold probabilities. It need not have an ending. */
  readonly probabilities?: FinalActivation['kind'] | undefined
}

/** Returns undefined if there is no prediction to compare with the first label input, unless the user named one. */
export function findScoredPrediction(
  prepared: PreparedModel,
  discovered: Discovered,
): ScoredPrediction | undefined {
  const { ownLoss, reconstruction, holds } = prepared.supervision ?? {}
  if (!ownLoss?.prediction) return undefined
  const { prediction, labels } = ownLoss
  const [label] = labels
  const found =
    label === undefined ? undefined : match({ ...prepared, output: prediction.name }, discovered, label)
  if (found && holds === 'Probabilities')
    return { ...found, probabilities: getLossActivation(found.scoring.loss) }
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
  if (!scoresClasses(type === 'float32', supervision)) return undefined
  return matchClasses(prepared, discovered, { ending, classes: perLabel })
}

/** Several numbers for one label may also be its quantiles, or its mean and variance. */
function scoresClasses(hasFloatLabels: boolean, { holds, ownLoss }: Supervision = {}): boolean {
  return holds ? holds !== 'Values' : !hasFloatLabels || ownLoss?.classes !== undefined
}

interface Elementwise {
  output: string
  ending: FinalActivation | undefined
  shape: Shape
  isBool: boolean
}

function matchElementwise(
  prediction: Elementwise,
  supervision: Supervision = {},
): ScoredPrediction | undefined {
  const { output, ending, shape } = prediction
  const { holds, ownLoss } = supervision
  // Scores of competing classes, with one-hot or soft labels, fit none of the metrics.
  const competes = ending?.kind === 'Softmax' || (holds !== undefined && (ownLoss?.classes ?? 2) > 2)
  if (competes && holds !== 'Values') return undefined
  const isBinary = holds ? holds !== 'Values' : guessIsBinary(prediction, supervision)
  if (isBinary === undefined) return undefined
  const scoring: Scoring = {
    loss: { type: isBinary ? 'BinaryCrossEntropy' : 'MeanSquaredError' },
    label: { shape: [...shape], type: 'float32' },
  }
  return { output, scoring, classAxis: 1, ending: isBinary ? ending : undefined }
}

/** Returns undefined if the prediction holds neither yes/no scores nor the labels' values. */
function guessIsBinary(
  { ending, isBool }: Elementwise,
  { ownLoss, scale }: Supervision,
): boolean | undefined {
  const { classes, expects, prediction } = ownLoss ?? {}
  if (isBool || classes === 2 || expects === 'Logits' || (ending && !scale)) return true
  return expects === 'Other' && !prediction?.isNamed ? undefined : false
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
export function emitLogits(
  builder: GraphBuilder,
  { output, ending, probabilities }: ScoredPrediction,
): string {
  if (!ending) return invertActivation(builder, output, probabilities)
  if (ending.after.length === 0) return ending.logits
  return invertActivation(builder, isLogarithm(ending) ? builder.add('Exp', [output]) : output, ending.kind)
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

/** Turns a gradient with respect to the result of `invertActivation` into one with respect to the probabilities. */
export function backThroughInversion(
  builder: GraphBuilder,
  gradient: string,
  probability: string,
  activation: FinalActivation['kind'],
): string {
  const divisor =
    activation === 'Softmax'
      ? probability
      : builder.add('Mul', [probability, builder.add('Sub', [builder.scalar(1), probability])])
  return builder.add('Div', [gradient, builder.add('Max', [divisor, builder.scalar(MIN_PROBABILITY)])])
}
