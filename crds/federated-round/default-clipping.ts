// The gradient clipping of a campaign that sets none. It keeps a few absurd readings on one node from spoiling the model
// of all. docs/guides/data.md has the measurements. Pure.
import type { GradientClipping, Loss } from '#training/configuration.ts'
import type { EdgeModelSpec } from '../edge-model/edge-model.ts'
import type { FederatedRoundSpec } from './federated-round.ts'
import { getCampaignType } from './spec-access.ts'
import { getTraining } from './training.ts'

export type ModelFacts = Pick<EdgeModelSpec, 'inputs' | 'outputs'>

/** Sound gradients of inputs and labels near unit scale rarely exceed this norm. A norm of 1 slows plain SGD. */
const MAXIMUM_NORM = 5
/** The step that MAXIMUM_NORM allows at the default learning rate. */
const SMALLEST_STEP = 0.05

export const isScaled = ({ scale }: { scale?: { type?: string } | undefined }): boolean =>
  (scale?.type ?? 'None') !== 'None'

export function chooseClipping(
  spec: FederatedRoundSpec,
  model: ModelFacts,
  loss: Loss['type'] | undefined,
): GradientClipping | undefined {
  const { optimizer, adapters } = getTraining(spec)
  // DP-SGD already clips each sample. Pixels and sound are bounded, and their models need the memory that clipping takes.
  const isBounded =
    spec.privacy?.guarantee?.type === 'Rows' || model.inputs?.some(({ image, audio }) => image ?? audio)
  if (getCampaignType(spec).name !== 'BuiltinTraining' || isBounded || adapters || !hasUnitLoss(model, loss))
    return undefined
  // With unscaled inputs, a low rate of SGD makes up for large gradients. The usual norm would stall such a campaign.
  const needed =
    optimizer.type === 'SGD' && !hasScaledInputs(model) ? SMALLEST_STEP / optimizer.learningRate : 0
  // The keys are in the order in which the API server returns them from the status, so that the plan's text stays the same.
  return { maximum: Math.min(Math.max(MAXIMUM_NORM, Math.round(needed)), 1e9), type: 'Norm' }
}

/** The gradients of other losses have the unit of the labels, so no fixed norm suits them. */
function hasUnitLoss(model: ModelFacts, loss: Loss['type'] | undefined): boolean {
  if (loss === 'SoftmaxCrossEntropy' || loss === 'BinaryCrossEntropy') return true
  const [output = {}] = model.outputs ?? []
  return (
    loss !== undefined && loss !== 'Model' && (output.reconstruct ? hasScaledInputs(model) : isScaled(output))
  )
}

function hasScaledInputs({ inputs = [] }: ModelFacts): boolean {
  const columns = inputs.flatMap((input) => input.columns ?? [])
  return columns.length > 0 && columns.every((column) => column.categories ?? isScaled(column))
}
