// Proposes the training settings that suit the size of the data.
import { Survey } from '#crds/federated-round/survey.ts'
import { sum } from '#util/sum.ts'
import { type CampaignFields, type Commented, extendCampaign, type Proposal } from '../proposal.ts'
import type { ModelChoice } from './choose-model.ts'
import { withTrees } from './propose-trees.ts'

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

const EARLY_STOPPING: Commented<CampaignFields> = {
  fields: { until: { metric: 'loss', patience: PATIENCE }, publish: 'BestRound' },
  comments: { until: 'The campaign stops when the loss on held-out samples no longer falls.' },
}

/** @param isCertain whether the numbers of samples are beyond doubt, which lowering a privacy floor requires */
export function withTraining(proposal: Proposal, choice: ModelChoice, isCertain: boolean): Proposal {
  const surveyed = isCertain ? withSmallSurvey(proposal) : proposal
  const trained =
    choice === 'trees' ? withTrees(surveyed) : extendCampaign(surveyed, proposeSteps(proposal, choice))
  // A sensor's held-out samples change from round to round, so no round is the best.
  const ending = converges(proposal, choice) || proposal.sensor ? undefined : EARLY_STOPPING
  return [proposeHoldout(proposal), ending]
    .filter((added) => added !== undefined)
    .reduce(extendCampaign, trained)
}

/** A linear model hardly overfits, and an early round that happens to score well has arbitrary coefficients. */
const converges = ({ task }: Proposal, choice: ModelChoice): boolean =>
  choice === 'linear' && task !== 'forecast'

function proposeSteps(proposal: Proposal, choice: ModelChoice): Commented<CampaignFields> {
  const total = Math.max(1, sum(proposal.rows.values()))
  const perNode = total / Math.max(1, proposal.rows.size)
  const batchSize = perNode < NODE_SAMPLES.few ? 16 : perNode < NODE_SAMPLES.many ? 32 : 128
  const { rounds, learningRate, maximum } = converges(proposal, choice) ? LINEAR : NETWORK
  const { optimizer, reason } = chooseOptimizer(proposal, total, choice !== 'file', learningRate)
  return {
    fields: {
      rounds,
      training: {
        optimizer,
        schedule: { type: 'Cosine' },
        gradientClipping: { type: 'Norm', maximum },
        epochs: Math.max(1, Math.round(STEPS_PER_ROUND / Math.ceil(perNode / batchSize))),
        batchSize,
      },
    },
    comments: {
      ...(converges(proposal, choice) && { rounds: 'All rounds run, so that the coefficients converge.' }),
      'training.optimizer': reason,
      'training.gradientClipping': 'Clipping keeps outliers from making the loss diverge.',
      'training.epochs': `An average node ${proposal.sensor ? 'is assumed to have' : 'has'} ${Math.round(perNode)} samples.`,
    },
  }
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
function proposeHoldout({ task, rows, campaign }: Proposal): Commented<CampaignFields> | undefined {
  const { minSamples } = Survey.parse({})
  const needed = Math.ceil((100 * (minSamples + 1)) / Math.min(...rows.values())) / 100
  if (task !== 'anomalies' || needed <= HOLDOUT.usual) return undefined
  return {
    fields: {
      evaluation: { ...campaign.fields.evaluation, holdoutFraction: Math.min(HOLDOUT.most, needed) },
    },
    comments: {
      'evaluation.holdoutFraction': `A node needs ${minSamples} held-out samples to help set the threshold.`,
    },
  }
}

/** By default, a small node reports no statistics. If all nodes are small, the campaign could not start. */
function withSmallSurvey(proposal: Proposal): Proposal {
  const { inputs = [], outputs = [] } = proposal.model.fields
  const scaled = [...inputs.flatMap(({ columns = [] }) => columns), ...outputs]
  const rows = Math.max(...proposal.rows.values())
  if (rows >= ENOUGH_ROWS || !scaled.some(({ scale }) => scale?.type === 'Standard')) return proposal
  const minSamples = Math.max(FEWEST_SAMPLES, Math.floor(rows / 2))
  const warning = `the largest node has only ${rows} samples, so survey.minSamples is lowered to ${minSamples}; the mean of so few says more about each one`
  const comments = { survey: 'The nodes are too small for the default, which protects them better.' }
  const warnings = [...proposal.warnings, warning]
  return extendCampaign({ ...proposal, warnings }, { fields: { survey: { minSamples } }, comments })
}
