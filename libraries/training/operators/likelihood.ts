/* Classification losses that a model computes itself: PyTorch's cross_entropy and nll_loss. Classes are on axis 1. */
import { getInt, getString, int, int64Tensor, type Node } from '../graph/graph.ts'
import { type Emitter, emitReplacement, input, type Operator } from './common/operator.ts'

function validate(node: Node): string | undefined {
  const reduction = getString(node, 'reduction', 'mean')
  if (reduction === 'none') return undefined
  return `its reduction is ${reduction}, but training needs a loss for each sample; export with reduction='none'`
}

/** Both values have the shape of the scores, with one class. */
interface Targets {
  /** The class of each position, or 0 where it is ignored. */
  classes: string
  /** The weight of that class, or 0 where it is ignored. */
  weights: string
}

function emitTargets(node: Node, { builder, shape }: Emitter): Targets {
  const scores = shape(input(node, 0))
  const integer = (value: number): string => builder.constant(int64Tensor([value], []))
  const labels = builder.reshape(builder.cast(input(node, 1), 'int64'), scores.with(1, 1))
  const ignoreIndex = integer(getInt(node, 'ignore_index', Number.MIN_SAFE_INTEGER))
  const isIgnored = builder.add('Equal', [labels, ignoreIndex])
  // A negative index would count from the last class. Move it out of range, so that the step fails as in PyTorch.
  const isNegative = builder.add('Less', [labels, integer(0)])
  const checked = builder.add('Where', [isNegative, integer(scores[1] ?? 0), labels])
  const classes = builder.add('Where', [isIgnored, integer(0), checked])
  const weight = input(node, 2) === '' ? builder.scalar(1) : builder.add('Gather', [input(node, 2), classes])
  return { classes, weights: builder.add('Where', [isIgnored, builder.scalar(0), weight]) }
}

/** `takesLogits` is false if the scores are already logarithms of probabilities. */
function likelihood(takesLogits: boolean): Operator {
  return {
    validate,
    emit: (node, emitter) => {
      const { builder, shape } = emitter
      const scores = shape(input(node, 0))
      const axis = { axis: int(1) }
      const logarithms = takesLogits ? builder.add('LogSoftmax', [input(node, 0)], axis) : input(node, 0)
      const { classes, weights } = emitTargets(node, emitter)
      const picked = builder.add('GatherElements', [logarithms, classes], axis)
      const losses = builder.add('Mul', [builder.add('Neg', [picked]), weights])
      const inputs = [losses, builder.int64(scores.toSpliced(1, 1))]
      emitReplacement(node, emitter, { op: 'Reshape', inputs })
      return (dy) => [
        () => {
          const indices = Array.from({ length: scores[1] ?? 0 }, (_, index) => index)
          const alongClasses = scores.map((size, at) => (at === 1 ? size : 1))
          const isTarget = builder.add('Equal', [
            classes,
            builder.constant(int64Tensor(indices, alongClasses)),
          ])
          const predicted = takesLogits ? builder.add('Exp', [logarithms]) : builder.scalar(0)
          const slope = builder.add('Sub', [predicted, builder.cast(isTarget, 'float32')])
          const factor = builder.add('Mul', [builder.reshape(dy, scores.with(1, 1)), weights])
          return builder.add('Mul', [slope, factor])
        },
      ]
    },
  }
}

export const likelihoods: Record<string, Operator> = {
  SoftmaxCrossEntropyLoss: likelihood(true),
  NegativeLogLikelihoodLoss: likelihood(false),
}
