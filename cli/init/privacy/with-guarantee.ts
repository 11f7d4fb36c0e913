// `init --epsilon`: turns a proposal into a campaign with a Rows guarantee. It reads no data, so descriptions suffice.
import { quote } from '#data-readers/table/diagnosis.ts'
import { sum, sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import type { ModelChoice } from '../model/choose-model.ts'
import type { CampaignFields, Commented, Proposal } from '../proposal.ts'
import { withFixedScales } from '../columns/scales.ts'
import { chooseSteps, type StepsRequest } from './choose-steps.ts'

/** At epsilon 1, tables with a dozen columns needed about this many groups. */
const FEW_GROUPS = 500
/** A node that misses a round takes its share of that round's epsilon with it. */
const QUORUM = 0.9
/** In units of the label's scale, always predicting the mean has a loss of about 1. */
const MAX_LOSS = 2
const CLAMPED = `the status will show a loss in units of the label's scale, with each sample limited to ${MAX_LOSS}, so it understates large errors; measure the RMSE on data that needs no protection`

/** Takes the place of `withTraining`. Throws if no guarantee can cover the campaign. */
export function withGuarantee(proposal: Proposal, choice: ModelChoice, epsilon: number): Proposal {
  checkCoverable(proposal, choice)
  const fixed = withFixedScales(choice === 'file' ? proposal : withFillValues(proposal))
  const { fields, comments } = fixed.model
  // The comments of single columns count their missing cells exactly.
  const kept = Object.entries(comments).filter(([path]) => !path.includes('.columns.'))
  const campaign = proposeCampaign(proposal, choice, epsilon)
  const clamped = campaign.fields.privacy?.guarantee?.maxMetric === undefined ? [] : [CLAMPED]
  return {
    ...fixed,
    model: { fields, comments: Object.fromEntries(kept) },
    campaign,
    notes: [...proposal.notes, describeUnprotected(fixed), ...noteUnit(proposal), ...clamped],
    warnings: [...proposal.warnings, ...listWarnings(proposal, choice)],
  }
}

function checkCoverable({ task, model, dataset }: Proposal, choice: ModelChoice): void {
  if (choice === 'trees')
    throw new Error(
      '--epsilon needs a model that learns by gradients, and trees do not; remove --model to get a linear one',
    )
  if (task === 'anomalies')
    throw new Error(
      "--epsilon cannot protect anomalies, because their threshold needs the nodes' scores; predict a column with --label, or remove --epsilon",
    )
  const linksRows = dataset.fields.longForm ?? model.fields.inputs?.find(({ window }) => window)
  if (linksRows && !dataset.fields.groupBy)
    throw new Error(
      '--epsilon cannot protect single rows that are combined into windows or steps; name the column of the patient, vehicle or household with --group, which is then protected whole, or remove --epsilon',
    )
}

/** Every column gets one, so that the manifests do not show which have gaps, and an unknown category costs no row. */
function withFillValues(proposal: Proposal): Proposal {
  const { fields, comments } = proposal.model
  const inputs = fields.inputs?.map((input) => ({
    ...input,
    columns: input.columns?.map((column) => ({
      ...column,
      missing: { type: column.categories ? ('NoCategory' as const) : ('Mean' as const) },
    })),
  }))
  return { ...proposal, model: { fields: { ...fields, inputs }, comments } }
}

function choosePace({ task, model }: Proposal, choice: ModelChoice): StepsRequest['pace'] {
  if (choice === 'file') return 'supplied'
  if (model.fields.outputs?.[0]?.classes) return 'classes'
  return task === 'forecast' ? 'forecast' : 'numbers'
}

function proposeCampaign(
  proposal: Proposal,
  choice: ModelChoice,
  epsilon: number,
): Commented<CampaignFields> {
  const { rows, groups, model, dataset, campaign } = proposal
  const { groupBy } = dataset.fields
  const inputs = sumBy(
    model.fields.inputs ?? [],
    ({ columns = [], window }) => columns.length * (window?.rows ?? 1),
  )
  const units = [...(groups ?? rows).values()]
  const steps = chooseSteps({ epsilon, units, inputs, pace: choosePace(proposal, choice) })
  const { rounds, delta, samplingRate, maximumNorm, learningRate, batchSize, holdoutFraction } = steps
  const { classWeights: _weights, ...training } = campaign.fields.training ?? {}
  const hasAccuracy = training.loss?.type !== 'MeanSquaredError'
  const unit = groupBy ? 'group' : 'row'
  const minUpdates = Math.ceil(QUORUM * rows.size)
  return {
    fields: {
      rounds,
      completion: { minUpdates },
      training: {
        ...training,
        optimizer: { type: 'SGD', learningRate },
        schedule: { type: 'Cosine' },
        batchSize,
      },
      evaluation: { split: 'Random', holdoutFraction },
      privacy: {
        guarantee: {
          type: 'Rows',
          epsilon,
          delta,
          maxRounds: rounds,
          ...(!hasAccuracy && { maxMetric: MAX_LOSS }),
          rows: { samplingRate, maximumNorm, ...(groupBy && { groupBy }) },
        },
      },
    },
    comments: {
      rounds: 'All rounds run, because the metric is too noisy to choose the best one.',
      completion: `A round costs epsilon even if few nodes take part, so it waits for ${minUpdates} of ${rows.size}.`,
      'training.optimizer': 'The rate suits the noise. If you change epsilon or the nodes, run init again.',
      'training.batchSize': `The ${unit}s in a step of an average node. Every node divides by this number.`,
      'evaluation.split': `Each ${unit} is held out by a hash, whatever the others are.`,
      privacy: `Each node adds its own noise, which protects each of its ${unit}s.`,
      ...(!hasAccuracy && {
        'privacy.guarantee.maxMetric': 'Only the loss is released, and no sample adds more than this to it.',
      }),
    },
  }
}

function describeUnprotected({ model, dataset }: Proposal): string {
  const { inputs = [], outputs = [] } = model.fields
  const columns = inputs.flatMap((input) => input.columns ?? [])
  const taken = Object.entries({
    'the choice of columns': columns.length > 0,
    'the rounded scales and fill values': [...columns, ...outputs].some(({ scale }) => scale),
    'the categories': columns.some(({ categories }) => categories),
    'the classes': outputs.some(({ classes }) => classes),
    'the markers of missing values': dataset.fields.missing,
    'the length of the window': inputs.some(({ window }) => window),
  }).flatMap(([setting, isTaken]) => (isTaken ? `${setting}, ` : []))
  return `these settings come from the data, and the guarantee does not protect them: ${taken.join('')}and the rounded number of ${dataset.fields.groupBy ? 'groups' : 'rows'} behind batchSize, learningRate and delta. No setting was tried on the data`
}

function noteUnit({ dataset, layout }: Proposal): string[] {
  const { groupBy } = dataset.fields
  if (groupBy)
    return [
      `the guarantee protects all rows of one ${formatList(groupBy.map(quote), 8)} at a node; a subject with rows at two nodes pays epsilon twice`,
    ]
  return layout === undefined
    ? ['the guarantee protects single rows; if a person can have several, start again with --group COLUMN']
    : ['the guarantee protects single files, so a person with several is protected less']
}

function listWarnings({ groups }: Proposal, choice: ModelChoice): string[] {
  const count = groups ? sum(groups.values()) : Infinity
  const few = `there are only ${count} groups, and a guarantee for whole groups needs about ${FEW_GROUPS} or more, however many rows each has; add subjects or nodes, or raise --epsilon`
  const supplied =
    'the learning rate and the norm are guesses for this model; simulate it on similar data that needs no protection, and keep its trained part small with training.frozenParameters'
  return [...(count < FEW_GROUPS ? [few] : []), ...(choice === 'file' ? [supplied] : [])]
}
