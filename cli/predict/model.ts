// Adds what only a campaign knows about its model's outputs, and says what they leave open. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { NO_THRESHOLD } from '#answers/outputs/class-names.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import { MIN_MEASURED_CASES } from '#federation/metrics/class-weights.ts'

type Campaigns = readonly FederatedRoundSpec[]

/** Returns 0 unless the model has one row of unnamed values for each sample. */
function countUnnamed({ outputs: [first, other], data = {} }: ModelDescription): number {
  const { shape = [] } = first ?? {}
  const isKnown = data.classes ?? data.anomaly ?? data.steps ?? other
  return isKnown || shape.length !== 2 ? 0 : (shape[1] ?? 0)
}

/** Classes without names are numbered as in the training's labels. */
export function withClassNumbers(model: ModelDescription, campaigns: Campaigns): ModelDescription {
  const length = countUnnamed(model)
  const losses = campaigns.flatMap(({ training }) => training?.loss?.type ?? [])
  const classifies = losses.length > 0 && losses.every((type) => type === 'SoftmaxCrossEntropy')
  if (length < 2 || !classifies) return model
  return { ...model, data: { ...model.data, classes: Array.from({ length }, (_, index) => String(index)) } }
}

export function listModelNotes(model: ModelDescription, campaigns: Campaigns): string[] {
  const { anomaly, classWeights, roughWeights } = model.data ?? {}
  const isWeighted = campaigns.some(({ training }) => (training?.classWeights ?? 'Equal') !== 'Equal')
  const types = campaigns.map(({ personalization }) => personalization?.type)
  return [
    anomaly && anomaly.threshold === undefined && NO_THRESHOLD,
    countUnnamed(model) > 1 &&
      campaigns.length === 0 &&
      'the model names no classes, so the columns are its raw outputs, counted from 1; for a classifier, add --folder',
    classWeights &&
      'the probabilities are corrected for the class weights, but the prediction is not, so it may name a rare class that is not the most probable',
    roughWeights &&
      `that correction is a guess, and can be off by half; to measure it, a campaign needs the class counts of most nodes, ${MIN_MEASURED_CASES} held-out samples of each class, and more than a refit's 1 %`,
    isWeighted &&
      !classWeights &&
      'the folder has a campaign with training.classWeights, but the model does not store them; if that campaign trained it, its probabilities overstate a rare class; for real ones, train it in a new campaign without training.storeClassWeights: false',
    types.some(Boolean) &&
      `the folder has a campaign with personalization; its file is the global model${types.includes('LocalParameters') ? ', whose local parameters are untrained' : ''}, and only agents serve the personal ones`,
  ].flatMap((note) => (note ? [note] : []))
}
