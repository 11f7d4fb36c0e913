/* Gradient clipping as in torch.nn.utils: clip_grad_norm_ (L2) for Norm and clip_grad_value_ for Value. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { GradientClipping } from '../../configuration.ts'
import type { Trainable } from '../optimizers/gradient.ts'
import { int } from '../../graph/graph.ts'

export const NORM_OFFSET = 1e-6

export function emitClipping(
  builder: GraphBuilder,
  clipping: GradientClipping | undefined,
  trainable: readonly Trainable[],
): readonly Trainable[] {
  switch (clipping?.type) {
    case undefined:
      return trainable
    case 'Norm':
      return clipByNorm(builder, clipping.maximum, trainable)
    case 'Value':
      return clipByValue(builder, clipping.maximum, trainable)
  }
}

function clipByNorm(builder: GraphBuilder, maximum: number, trainable: readonly Trainable[]): Trainable[] {
  const squares = trainable.map(({ gradient }) =>
    builder.add('ReduceSumSquare', [gradient], { keepdims: int(0) }),
  )
  const norm = builder.add('Sqrt', [builder.sum(squares)])
  const divisor = builder.add('Add', [norm, builder.scalar(NORM_OFFSET)])
  const share = builder.add('Div', [builder.scalar(maximum), divisor])
  const factor = builder.add('Min', [share, builder.scalar(1)])
  return trainable.map((entry) => ({ ...entry, gradient: builder.add('Mul', [entry.gradient, factor]) }))
}

function clipByValue(builder: GraphBuilder, maximum: number, trainable: readonly Trainable[]): Trainable[] {
  const bounds = [builder.scalar(-maximum), builder.scalar(maximum)]
  return trainable.map((entry) => ({ ...entry, gradient: builder.add('Clip', [entry.gradient, ...bounds]) }))
}
