/* Connects a forward pass to its loss: against labels, against the model's input, or as the model's own output. */
import type { Loss } from '../../configuration.ts'
import { isSameLayout, layoutMismatchError } from '../../data/anomaly-score.ts'
import { ModelError } from '../../errors.ts'
import type { GraphBuilder } from '../../graph/builder.ts'
import { quote } from '../../graph/graph.ts'
import type { Label } from '../../manifest.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { describeNoLabel } from '../labels/label-inputs.ts'
import { emitIgnored } from '../labels/label-values.ts'
import { backThroughInversion, invertActivation } from '../labels/scoring.ts'
import type { Supervision } from '../labels/supervision.ts'
import type { Forward } from './forward.ts'
import { describeLabel, emitLoss, type Head, type LossGraph } from './losses.ts'

export function addLoss(
  { output, classAxis = 1, probabilities, supervision = {} }: PreparedModel,
  { builder, batchSize, labelInputs, types }: Forward,
  { loss }: { loss: Loss },
): { loss: LossGraph; label: Label } {
  const { reconstruction, ignored, scale } = supervision
  const shape = builder.shape(output)
  const head = { builder, z: invertActivation(builder, output, probabilities), shape, classAxis }
  if (labelInputs) {
    if (types.get(output) !== 'float32')
      throw new ModelError(`the loss, output ${quote(output)}, is ${types.get(output)}; expected float32`)
    return { loss: emitLoss(loss, { ...head, y: labelInputs.label.name }), label: labelInputs.label }
  }
  if (reconstruction) {
    const label = describeNoLabel(builder, batchSize)
    return { loss: emitLoss(loss, describeReconstruction(builder, reconstruction)), label }
  }
  const label = describeLabel(loss, shape, classAxis)
  const y = builder.input('label', label.shape, label.type)
  const graph = emitLoss(loss, { ...head, y, scale, ignored: ignored && emitIgnored(builder, y, label.type) })
  const gradient: LossGraph['gradient'] = probabilities
    ? (coefficient) => backThroughInversion(builder, graph.gradient(coefficient), output, probabilities)
    : graph.gradient
  return {
    loss: { ...graph, gradient },
    label: { name: y, ...label, ...(ignored && { ignores: true }) },
  }
}

/** Returns a head whose label is the model's preprocessed input. */
export function describeReconstruction(
  builder: GraphBuilder,
  { target, output }: NonNullable<Supervision['reconstruction']>,
): Head {
  const shape = builder.shape(output)
  const sample = builder.shape(target).slice(1)
  if (!isSameLayout(sample, shape.slice(1))) throw layoutMismatchError(output, shape.slice(1), sample)
  return { builder, z: output, shape, y: builder.reshape(target, shape), classAxis: 1 }
}
