// Proposes the training settings that suit the size of the data.
import { sum } from '#lib/sum.ts'
import type { CampaignFields, Commented, Proposal } from '../proposal.ts'

const ROUNDS = 40
const PATIENCE = 10
/** With fewer steps a round learns little. With more, nodes whose data differs drift apart. */
const STEPS_PER_ROUND = 20
/** Divided by the number of samples, so that the penalty matters less as the evidence grows. */
const PENALTY = 3
const MAX_WEIGHT_DECAY = 0.02

export function proposeTraining(
  { rows }: Pick<Proposal, 'rows'>,
  { isBuiltIn }: { isBuiltIn: boolean },
): Commented<CampaignFields> {
  const total = Math.max(1, sum([...rows.values()]))
  const perNode = total / Math.max(1, rows.size)
  const batchSize = perNode < 600 ? 16 : perNode < 5000 ? 32 : 128
  const epochs = Math.max(1, Math.round(STEPS_PER_ROUND / Math.ceil(perNode / batchSize)))
  const weightDecay = Number(Math.min(MAX_WEIGHT_DECAY, PENALTY / total).toPrecision(1))
  const sgd = { momentum: 0.9, ...(isBuiltIn && { weightDecay }) }
  const optimizer = { type: 'SGD' as const, learningRate: isBuiltIn ? 0.05 : 0.03, sgd }
  return {
    fields: {
      rounds: ROUNDS,
      training: {
        optimizer,
        schedule: { type: 'Cosine' },
        gradientClipping: { type: 'Norm', maximum: 1 },
        epochs,
        batchSize,
      },
      until: { metric: 'loss', patience: PATIENCE },
      publish: 'BestRound',
    },
    comments: {
      'training.optimizer': isBuiltIn
        ? 'SGD copes with nodes whose data differs. The weight decay suits the number of samples.'
        : 'SGD copes with nodes whose data differs. Lower the learning rate for a pretrained model.',
      'training.gradientClipping': 'Clipping keeps outliers from making the loss diverge.',
      'training.epochs': `An average node has ${Math.round(perNode)} samples.`,
      until: 'The campaign stops when the loss on held-out samples no longer falls.',
    },
  }
}
