// Proposes the training settings that suit the size of the data.
import { Survey } from '#crds/federated-round/survey.ts'
import { sum } from '#util/sum.ts'
import { type Decision, set, setFields, warn } from '../decisions.ts'
import type { Draft, Proposal } from '../proposal.ts'
import type { ModelChoice } from './choose-model.ts'
import { proposeTrees } from './propose-trees.ts'

const PATIENCE = 10
/** With fewer steps a round learns little. With more, nodes whose data differs drift apart. */
const STEPS_PER_ROUND = 20
const NODE_SAMPLES = { few: 600, many: 5000 }
/** Divided by the number of samples, so that the weight decay matters less as the evidence grows. */
const PENALTY = 3
const MAX_WEIGHT_DECAY = 0.02
const HOLDOUT = { usual: 0.2, most: 0.5 }
/** Half of these are enough for the survey's default, after some samples are held out or fill a window. */
const ENOUGH_ROWS = 40
const FEWEST_SAMPLES = 5
const NETWORK = { rounds: 40, learningRate: 0.05, maximum: 1 }
/** Smaller steps and rarer clipping end closer to the fit on the pooled rows. */
const LINEAR = { rounds: 60, learningRate: 0.02, maximum: 5 }

const EARLY_STOPPING = setFields(
  'campaign',
  { until: { metric: 'loss', patience: PATIENCE }, publish: 'BestRound' },
  { until: 'The campaign stops when the loss on held-out samples no longer falls.' },
)

/** @param isCertain whether the numbers of samples are beyond doubt, which lowering a privacy floor requires */
export function proposeTraining(draft: Draft, choice: ModelChoice, isCertain: boolean): Decision[] {
  return [
    ...(isCertain ? proposeSmallSurvey(draft) : []),
    ...(choice === 'trees' ? proposeTrees(draft) : proposeSteps(draft, choice)),
    ...proposeHoldout(draft),
    // Do not stop early for a sensor: its held-out samples change between rounds, so the scores are not comparable.
    ...(converges(draft, choice) || draft.sensor ? [] : EARLY_STOPPING),
  ]
}

/** A linear model hardly overfits, and an early round that happens to score well has arbitrary coefficients. */
const converges = ({ task }: Proposal, choice: ModelChoice): boolean =>
  choice === 'linear' && task !== 'forecast'

function proposeSteps(proposal: Draft, choice: ModelChoice): Decision[] {
  const total = Math.max(1, sum(proposal.rows.values()))
  const perNode = total / Math.max(1, proposal.rows.size)
  const batchSize = perNode < NODE_SAMPLES.few ? 16 : perNode < NODE_SAMPLES.many ? 32 : 128
  const { rounds, learningRate, maximum } = converges(proposal, choice) ? LINEAR : NETWORK
  const { optimizer, reason } = chooseOptimizer(proposal, total, choice !== 'file', learningRate)
  const epochs = Math.max(1, Math.round(STEPS_PER_ROUND / Math.ceil(perNode / batchSize)))
  const size = `An average node ${proposal.sensor ? 'is assumed to have' : 'has'} ${Math.round(perNode)} samples.`
  return [
    set(
      'campaign.rounds',
      rounds,
      converges(proposal, choice) ? 'All rounds run, so that the coefficients converge.' : undefined,
    ),
    set('campaign.training.optimizer', optimizer, reason),
    set('campaign.training.schedule', { type: 'Cosine' }),
    set(
      'campaign.training.gradientClipping',
      { type: 'Norm', maximum },
      'Clipping keeps outliers from making the loss diverge.',
    ),
    set('campaign.training.epochs', epochs, size),
    set('campaign.training.batchSize', batchSize),
  ]
}

function chooseOptimizer({ task }: Proposal, samples: number, isBuiltIn: boolean, learningRate: number) {
  if (!isBuiltIn)
    return {
      optimizer: { type: 'SGD' as const, learningRate: 0.03, sgd: { momentum: 0.9 } },
      reason: 'SGD copes with nodes whose data differs. Lower the learning rate for a pretrained model.',
    }
  if (task === 'forecast')
    return {
      optimizer: { type: 'AdamW' as const, learningRate: 0.001, adamW: { weightDecay: 1 } },
      reason: 'AdamW also learns changes that are small against the range of the series.',
    }
  const weightDecay = Number(Math.min(MAX_WEIGHT_DECAY, PENALTY / samples).toPrecision(1))
  return {
    optimizer: { type: 'SGD' as const, learningRate, sgd: { momentum: 0.9, weightDecay } },
    reason: 'SGD copes with nodes whose data differs. The weight decay suits the number of samples.',
  }
}

/** An anomaly threshold comes from the scores of held-out samples, which a node sends only if it has enough. */
function proposeHoldout({ task, rows }: Proposal): Decision[] {
  const { minSamples } = Survey.parse({})
  const needed = Math.ceil((100 * (minSamples + 1)) / Math.min(...rows.values())) / 100
  if (task !== 'anomalies' || needed <= HOLDOUT.usual) return []
  const reason = `A node needs ${minSamples} held-out samples to help set the threshold.`
  return [set('campaign.evaluation.holdoutFraction', Math.min(HOLDOUT.most, needed), reason)]
}

/** By default, a small node reports no statistics. If all nodes are small, the campaign could not start. */
function proposeSmallSurvey({ model: { inputs = [], outputs = [] }, rows: all }: Draft): Decision[] {
  const scaled = [...inputs.flatMap(({ columns = [] }) => columns), ...outputs]
  const rows = Math.max(...all.values())
  if (rows >= ENOUGH_ROWS || !scaled.some(({ scale }) => scale?.type === 'Standard')) return []
  const minSamples = Math.max(FEWEST_SAMPLES, Math.floor(rows / 2))
  return [
    set(
      'campaign.survey',
      { minSamples },
      'The nodes are too small for the default, which protects them better.',
    ),
    warn('survey', `the largest node has only ${rows} samples`, {
      choice: `survey.minSamples is lowered to ${minSamples}; the mean of so few says more about each one`,
    }),
  ]
}
