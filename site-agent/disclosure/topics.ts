// What a campaign would send, in the owner's words. A topic without a text is not sent: fields.ts drops its fields.
// Pure.
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { type CampaignType, getPlanType, type Disclosure } from '#federation/campaign-types.ts'
import { parseStrategy } from '#federation/coordinator/plan/plan.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { getMasking } from '#federation/privacy/settings.ts'
import { GRID_CELLS } from '#federation/trees/bins.ts'
import { formatBytes } from '#util/text/bytes.ts'
import type { ReviewFacts } from '../review/facts.ts'
import { type Proposal, growsTrees } from '../review/proposal.ts'
import { getMinCount, getOwnMinCount } from '../review/rules.ts'

type Describe = (facts: ReviewFacts) => string | false | undefined

const typeOf = ({ plan }: Proposal): CampaignType => getPlanType(plan)
/** With `privacy`, the pod itself withholds much; see edge-agent/trainer/privacy/disclosure.ts. */
const isPlain = ({ plan }: Proposal): boolean => !isPrivate(plan)
const when = (proposal: Proposal): string => (typeOf(proposal).hasUpdates ? 'each round' : 'once')
const getCounted = ({ person }: ReviewFacts['dataset']): string => (person ? 'people' : 'samples')
const withNoise = ({ rows }: Proposal): string => (rows ? 'with noise' : 'without noise')

const TOPICS = {
  survey: ({ proposal, dataset }) =>
    proposal.activities.includes('Survey') &&
    `once, from ${getMinCount(proposal)} ${getCounted(dataset)} on: the count, mean and deviation of each column and of the label, and the count of each class`,
  cells: ({ proposal, dataset }) =>
    `once, for each column and group above: counts, missing values, mean, deviation, and histogram or category counts; cells below ${getMinCount(proposal)} ${dataset.person ? 'people' : 'rows'} are suppressed`,
  update: describeUpdate,
  histograms: describeHistogramSizes,
  training: describeTraining,
  masking: ({ proposal: { protection } }) =>
    getMasking(protection) &&
    `each round: keys and key shares for the masks${protection.guarantee ? '' : ', and the masked number of samples'}`,
  metrics: describeMetrics,
  sums: describeSums,
  initial: ({ proposal }) => isPlain(proposal) && 'once: the same evaluation of the initial model',
  trainer: ({ proposal }) =>
    `${when(proposal)}: the trainer's warnings${isPlain(proposal) && !proposal.isEvaluator ? ' and training metrics' : ''}`,
  counts: ({ proposal }) =>
    isPlain(proposal) && `${when(proposal)}: the exact numbers of rows, samples and skipped rows`,
  notes: ({ proposal, policy }) =>
    isPlain(proposal) &&
    `${when(proposal)}: ${policy.messages === 'Full' ? 'notes' : 'whether there are notes'} on the data${proposal.retrains ? ', and whether it has too few rows or no record for this retraining' : ''}`,
  state: ({ proposal }) => `${when(proposal)}: whether the samples have changed, and whether a GPU is used`,
  columns: ({ proposal }) => proposal.sendsColumns && 'with each result: a digest of the column names',
  failure: ({ policy }) =>
    `on a failure: its reason${policy.messages === 'Full' ? ' and message' : ', without details'}`,
  protocol: () => "always: the site's release and state, and the round that it works on",
  serving: ({ policy }) =>
    policy.serve &&
    'while the site serves: its versions, counts of bad predictions, a drift score, and the state of a battery',
} satisfies Record<string, Describe>

export type Topic = keyof typeof TOPICS

/** A campaign sends another topic only if its type lists it. */
const EVERY_TYPE: readonly Exclude<Topic, Disclosure>[] = [
  'survey',
  'masking',
  'counts',
  'notes',
  'failure',
  'protocol',
  'serving',
]

/** Returns the text of each topic that the campaign sends. */
export function describeTopics(facts: ReviewFacts): Map<Topic, string> {
  const described = Object.entries(TOPICS)
    .filter(([topic]) => isSent(facts.proposal, topic))
    .map(([topic, describe]) => [topic, describe(facts)] as const)
  return new Map(described.flatMap(([topic, text]) => (text ? [[topic as Topic, text]] : [])))
}

const ONLY_FROM_TRAINING: readonly Topic[] = ['update', 'histograms', 'training', 'initial']

function isSent(proposal: Proposal, topic: string): boolean {
  const isListed = (list: readonly string[]): boolean => list.includes(topic)
  if (proposal.isEvaluator && isListed(ONLY_FROM_TRAINING)) return false
  return isListed(EVERY_TYPE) || isListed(typeOf(proposal).sends)
}

function fromMinCount({ dataset, proposal }: ReviewFacts): string {
  const minCount = getOwnMinCount(dataset, proposal)
  return minCount === undefined ? '' : `, from ${minCount} ${getCounted(dataset)} on`
}

function describeUpdate(facts: ReviewFacts): string {
  const { proposal, model } = facts
  const controls = createStrategy(parseStrategy(proposal.plan.training)).sections.length > 0
  const what = `${typeOf(proposal).words.update(model?.parameters ?? 0)}${controls ? ", and of the strategy's control values" : ''}`
  const mask = getMasking(proposal.protection) ? 'masked' : 'unmasked'
  return `each round${fromMinCount(facts)}: ${what}, ${mask} and ${withNoise(proposal)}`
}

function describeHistogramSizes({ model }: ReviewFacts): string {
  const { first = 0, later = 0 } = { ...model?.sumLengths }
  const format = (words: number): string => formatBytes(words * Int32Array.BYTES_PER_ELEMENT, 2)
  return `their size: about ${format(first)} in round 1, which has up to ${GRID_CELLS} bins per column, and at most ${format(later)} in each later round`
}

function describeTraining({ proposal }: ReviewFacts): string {
  if (!isPlain(proposal)) return 'each round: progress in tenths'
  if (growsTrees(proposal)) return 'with each update: the number of training samples'
  const { needsInitialLoss } = createStrategy(parseStrategy(proposal.plan.training))
  return `with each update: the numbers of training samples and steps, the progress, and the mean loss ${needsInitialLoss ? 'before and ' : ''}during training`
}

function describeMetrics(facts: ReviewFacts): string {
  const { proposal } = facts
  const { hasUpdates, words } = typeOf(proposal)
  const start = `${when(proposal)}, on ${hasUpdates && !proposal.isEvaluator ? 'the held-out' : 'all'} samples${fromMinCount(facts)}`
  if (isPlain(proposal)) return `${start}: ${words.metrics} and sample count`
  const metric = proposal.protection.guarantee?.metric.name ?? 'loss and metrics to three digits'
  return `${start}: ${metric}, unmasked and ${withNoise(proposal)}`
}

function describeSums({ proposal, dataset }: ReviewFacts): string | false {
  if (!isPlain(proposal)) return false
  const { minCount } = dataset.require
  const parts =
    minCount === undefined
      ? "class counts, a confusion matrix or single samples' scores"
      : `a confusion matrix whose classes have at least ${minCount} ${getCounted(dataset)}`
  return `with the metrics, from ${getMinCount(proposal)} ${getCounted(dataset)} on: the sums behind them and the baselines, such as ${parts}`
}
