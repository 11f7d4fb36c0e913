// `init --epsilon`: turns a proposal into a campaign with a Rows guarantee. It reads no data, so descriptions suffice.
import { quote } from '#data-readers/table/diagnosis.ts'
import { sum, sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { type ColumnFields, withFillValue } from '../columns/inputs.ts'
import { fixScales } from '../columns/scales.ts'
import { type Decision, explain, note, type Remark, set, warn } from '../decisions.ts'
import type { ModelChoice } from '../model/choose-model.ts'
import { type Draft, extend, type Proposal, toDraft } from '../proposal.ts'
import { chooseSteps, type StepsRequest } from './choose-steps.ts'

/** At epsilon 1, tables with a dozen columns needed about this many groups. */
const FEW_GROUPS = 500
/** A node that misses a round takes its share of that round's epsilon with it. */
const QUORUM = 0.9
/** In units of the label's scale, always predicting the mean has a loss of about 1. */
const MAX_LOSS = 2
const CLAMPED = note(
  'loss',
  `the status will show a loss in units of the label's scale, with each sample limited to ${MAX_LOSS}`,
  {
    choice: 'it understates large errors',
    flag: 'measure the RMSE on data that needs no protection',
  },
)

/** Proposes training with differential privacy, instead of `proposeTraining`. Throws if no guarantee is possible. */
export function withGuarantee(proposal: Proposal, choice: ModelChoice, epsilon: number): Proposal {
  checkCoverable(toDraft(proposal), choice)
  return extend(
    proposal,
    (draft) => hideGaps(draft, choice),
    fixScales,
    (draft) => [...proposeCampaign(draft, choice, epsilon), ...listWarnings(draft, choice)],
    (draft) => [
      noteUnprotected(draft),
      noteUnit(draft),
      ...(draft.campaign.privacy?.guarantee?.maxMetric ? [CLAMPED] : []),
    ],
  )
}

function checkCoverable({ task, model, dataset }: Draft, choice: ModelChoice): void {
  if (choice === 'trees')
    throw new Error(
      '--epsilon needs a model that learns by gradients, and trees do not; remove --model to get a linear one',
    )
  if (task === 'anomalies')
    throw new Error(
      "--epsilon cannot protect anomalies, because their threshold needs the nodes' scores; predict a column with --label, or remove --epsilon",
    )
  const linksRows = dataset.longForm ?? model.inputs?.find(({ window }) => window)
  if (linksRows && !dataset.groupBy)
    throw new Error(
      '--epsilon cannot protect single rows that are combined into windows or steps; name the column of the patient, vehicle or household with --group, which is then protected whole, or remove --epsilon',
    )
}

/**
 * Keeps the manifest from revealing which columns have missing cells. It drops the columns' YAML comments, which count
 * those cells. With a built-in model, it also gives every column a fill value for missing cells and unknown categories.
 */
function hideGaps({ model: { inputs = [] } }: Draft, choice: ModelChoice): Decision[] {
  const fill = (column: ColumnFields): ColumnFields => (choice === 'file' ? column : withFillValue(column))
  return inputs.flatMap(({ columns }, at) =>
    columns ? set(`model.inputs.${at}.columns`, columns.map(fill)) : [],
  )
}

function choosePace({ task, model }: Draft, choice: ModelChoice): StepsRequest['pace'] {
  if (choice === 'file') return 'supplied'
  if (model.outputs?.[0]?.classes) return 'classes'
  return task === 'forecast' ? 'forecast' : 'numbers'
}

function proposeCampaign(proposal: Draft, choice: ModelChoice, epsilon: number): Decision[] {
  const { rows, groups, model, dataset, campaign } = proposal
  const { groupBy } = dataset
  const inputs = sumBy(model.inputs ?? [], ({ columns = [], window }) => columns.length * (window?.rows ?? 1))
  const units = [...(groups ?? rows).values()]
  const steps = chooseSteps({ epsilon, units, inputs, pace: choosePace(proposal, choice) })
  const { rounds, delta, samplingRate, maximumNorm, learningRate, batchSize, holdoutFraction } = steps
  const { classWeights: _weights, ...training } = campaign.training ?? {}
  const hasAccuracy = training.loss?.type !== 'MeanSquaredError'
  const unit = groupBy ? 'group' : 'row'
  const minUpdates = Math.ceil(QUORUM * rows.size)
  const guarantee = {
    type: 'Rows' as const,
    epsilon,
    delta,
    maxRounds: rounds,
    ...(!hasAccuracy && { maxMetric: MAX_LOSS }),
    rows: { samplingRate, maximumNorm, ...(groupBy && { groupBy }) },
  }
  const clamp = explain(
    'campaign.privacy.guarantee.maxMetric',
    'Only the loss is released, and no sample adds more than this to it.',
  )
  return [
    set('campaign.rounds', rounds, 'All rounds run, because the metric is too noisy to choose the best one.'),
    set(
      'campaign.completion',
      { minUpdates },
      `A round costs epsilon even if few nodes take part, so it waits for ${minUpdates} of ${rows.size}.`,
    ),
    set('campaign.training', training),
    set(
      'campaign.training.optimizer',
      { type: 'SGD', learningRate },
      'The rate suits the noise. If you change epsilon or the nodes, run init again.',
    ),
    set('campaign.training.schedule', { type: 'Cosine' }),
    set(
      'campaign.training.batchSize',
      batchSize,
      `The ${unit}s in a step of an average node. Every node divides by this number.`,
    ),
    set('campaign.evaluation', { holdoutFraction }),
    set(
      'campaign.privacy',
      { guarantee },
      `Each node adds its own noise, which protects each of its ${unit}s.`,
    ),
    ...(hasAccuracy ? [] : [clamp]),
  ]
}

function noteUnprotected({ model, dataset }: Draft): Remark {
  const { inputs = [], outputs = [] } = model
  const columns = inputs.flatMap((input) => input.columns ?? [])
  const taken = Object.entries({
    'the choice of columns': columns.length > 0,
    'the rounded scales and fill values': [...columns, ...outputs].some(({ scale }) => scale),
    'the categories': columns.some(({ categories }) => categories),
    'the classes': outputs.some(({ classes }) => classes),
    'the markers of missing values': dataset.missing,
    'the length of the window': inputs.some(({ window }) => window),
  }).flatMap(([setting, isTaken]) => (isTaken ? `${setting}, ` : []))
  return note(
    'privacy',
    `these settings come from the data, and the guarantee does not protect them: ${taken.join('')}and the rounded number of ${dataset.groupBy ? 'groups' : 'rows'} behind batchSize, learningRate and delta. No setting was tried on the data`,
  )
}

function noteUnit({ dataset: { groupBy }, layout }: Draft): Remark {
  if (groupBy)
    return note(
      'privacy',
      `the guarantee protects all rows of one ${formatList(groupBy.map(quote), 8)} at a node; a subject with rows at two nodes pays epsilon twice`,
    )
  return layout === undefined
    ? note('privacy', 'the guarantee protects single rows', {
        flag: 'if a person can have several, start again with --group COLUMN',
      })
    : note('privacy', 'the guarantee protects single files', {
        choice: 'a person with several is protected less',
      })
}

function listWarnings({ groups }: Draft, choice: ModelChoice): Remark[] {
  const count = groups ? sum(groups.values()) : Infinity
  const few = warn(
    'privacy',
    `there are only ${count} groups, and a guarantee for whole groups needs about ${FEW_GROUPS} or more, however many rows each has`,
    { flag: 'add subjects or nodes, or raise --epsilon' },
  )
  const supplied = warn('privacy', 'the learning rate and the norm are guesses for this model', {
    flag: 'simulate it on similar data that needs no protection, and keep its trained part small with training.frozenParameters',
  })
  return [...(count < FEW_GROUPS ? [few] : []), ...(choice === 'file' ? [supplied] : [])]
}
