// Tells the owner what a campaign computes and what would leave the site. Pure.
import { getPlanType } from '#federation/campaign-types.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { getStatisticsRequest, parseStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { tryParseJson } from '#util/attempt.ts'
import { describeTopics } from '../disclosure/topics.ts'
import type { ReviewFacts } from './facts.ts'
import { describePlace } from './files.ts'
import { type Proposal, growsTrees } from './proposal.ts'
import { getMinCount, getOwnMinCount, isWeak, roundEpsilon } from './rules.ts'

export type Lines = readonly (string | false | undefined)[]

export function describeCampaign(facts: ReviewFacts): string[] {
  const { proposal, dataset, files, model, trainer } = facts
  const { namespace, name } = proposal.plan
  return formatSections({
    Campaign: [
      `${namespace}/${name}: ${formatActivities(proposal)}, at most ${proposal.rounds} ${proposal.rounds === 1 ? 'round' : 'rounds'}`,
    ],
    Purpose: [proposal.purpose && `according to the center: ${quotePurpose(proposal.purpose)}`],
    'Data set': [`${proposal.dataset} at ${describePlace(files, dataset)}`, ...describeSources(facts)],
    Reads: trainer
      ? [`whatever this command reads: ${JSON.stringify(trainer.command)}`]
      : describeReading(proposal),
    Model: model
      ? [`${proposal.model}: ${model.operators}`, `digest ${model.digest}`, `file ${model.file}`]
      : [],
    Settings: growsTrees(proposal) ? describeTreeSettings(proposal) : describeSettings(proposal),
    Sends: [...describeTopics(facts).values()],
    Privacy: [...describeHistograms(proposal), ...describePrivacy(proposal), ...describeMinimum(facts)],
    ...describeConsequences(facts),
  })
}

/** Tells the owner if the labels come from another data set, or if the data is live. */
export function describeSources({ dataset, files, log }: ReviewFacts): Lines {
  return [
    log &&
      files.log &&
      `Its labels come from your data set ${log.name}, at ${describePlace(files.log, log.policy)}`,
    (dataset.sensor ?? log?.policy.sensor) &&
      'This data is live. Your decision also covers readings that have not arrived yet, and the difference between two rounds can show the few that arrived in between.',
  ]
}

/** A run of spaces could make a terminal wrap the text into a line that looks like the site's own. */
export const quotePurpose = (purpose: string): string => JSON.stringify(purpose.replaceAll(/\s+/g, ' '))

export function describeConsequences({ policy, dataset, budget }: ReviewFacts): Record<string, Lines> {
  return {
    Spent: [
      budget,
      !dataset.budget && 'The data set has no budget, so what later campaigns reveal adds up without limit.',
    ],
    Decision: [
      policy.approval === 'EachCampaign'
        ? 'It applies to this campaign only.'
        : 'It also applies to any number of later campaigns of this namespace with the same model and settings.',
    ],
  }
}

export function formatSections(sections: Record<string, Lines>): string[] {
  return Object.entries(sections).flatMap(([title, lines]) =>
    lines
      .filter((line) => typeof line === 'string')
      .map((line, index) => (index === 0 ? title : '').padEnd(10) + line),
  )
}

const formatActivities = ({ activities, isEvaluator }: Proposal): string =>
  isEvaluator
    ? "Evaluation as an evaluator, of the base version and each round's model"
    : activities.join(', ').replace(/, (?=\w+$)/, ' and ')

const formatFields = (fields: object): string[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}: ${JSON.stringify(value)}`,
  )

function describeReading({ data: { featureColumns, labelColumns, ...others } }: Proposal): Lines {
  const inputs = others['labels'] ? 'the content of every file' : !featureColumns && 'all columns'
  return [inputs, ...formatFields({ columns: featureColumns, 'label columns': labelColumns, ...others })]
}

function describeSettings(proposal: Proposal): Lines {
  const { plan } = proposal
  const { hasUpdates, needsModel, settingsField } = getPlanType(plan)
  if (!needsModel) return formatFields(parseStatisticsRequest(getStatisticsRequest(plan)))
  const { local, survey, ...texts } = plan.training
  const { epochs, learningRate, evaluation } = local
  const shown = {
    ...(hasUpdates && !proposal.isEvaluator ? texts : { training: texts.training }),
    evaluation,
    ...(settingsField && { [settingsField]: local[settingsField] }),
  }
  const parsed = Object.entries(shown).map(([name, json]) => [name, json && tryParseJson(json)] as const)
  return [
    ...describeSplit(proposal, { epochs, learningRate }),
    ...formatFields({ ...Object.fromEntries(parsed), survey }),
  ]
}

/** The plan also has an optimizer, a schedule and a strategy, which trees do not use. */
function describeTreeSettings(proposal: Proposal): Lines {
  const { training } = proposal.plan
  const { loss, classWeights } = parseTraining(training)
  const [trees, evaluation] = [training.local.trees, training.local.evaluation].map(
    (json) => json && tryParseJson(json),
  )
  return [
    ...describeSplit(proposal, {}),
    ...formatFields({ trees, loss, classWeights, evaluation, survey: training.survey }),
  ]
}

/** @param first the settings that start the line */
function describeSplit({ plan, retrains, rows, isEvaluator }: Proposal, first: object): Lines {
  if (isEvaluator) return []
  const { seed, holdoutFraction, holdoutSplit } = plan.training.local
  const split = holdoutSplit.split('_').at(-1)?.toLowerCase()
  return [
    retrains &&
      !rows &&
      holdoutSplit === HoldoutSplit.TAIL &&
      'a retraining: it also trains on every other block of the held-out tail',
    getPlanType(plan).hasUpdates &&
      formatFields({ ...first, seed, holdoutFraction, holdoutSplit: split }).join(', '),
  ]
}

export const MASKED_TREES =
  'Masks do not hide that a rare class or value is from your site, because the survey is not masked. The bins of round 1 are about as fine as the values, so the center can read such a row.'

/** Tells the owner what the minimum count does not protect, because its protection is easy to overestimate. */
export function describeMinimum({ dataset, proposal }: ReviewFacts): Lines {
  if (proposal.rows) return []
  const own = getOwnMinCount(dataset, proposal)
  const person = dataset.person?.map((name) => JSON.stringify(name)).join(' and ')
  const counted = person
    ? `counts people by ${person}. Counts of rows stay exact, and someone with most of the rows still decides a mean.`
    : 'counts rows, not people, so one person with enough rows can be alone behind a result.'
  return [
    own === undefined
      ? Number.isFinite(getMinCount(proposal)) &&
        `The center's minimum of ${getMinCount(proposal)} for statistics ${counted}`
      : `Your minimum of ${own} ${counted}`,
    getPlanType(proposal.plan).hasMetrics &&
      "A loss or an accuracy can reveal a class's share, however few have that class.",
  ]
}

function describeHistograms(proposal: Proposal): Lines {
  if (!growsTrees(proposal)) return []
  const { maskedSums } = proposal.protection
  const start =
    "Histograms reveal more than a network's update: a bin can hold one row, whatever minLeafRows is."
  if (!maskedSums)
    return [
      start,
      "They are not masked, so the center can rebuild much of the site's binned rows and labels.",
    ]
  return [
    start,
    `They are masked in groups of at least ${maskedSums.minMembers}. From their sum, the center can rebuild much of the group's binned rows and labels.`,
    MASKED_TREES,
    "The other rows stay hidden among the group's only while its members stay the same. The center can also fill a group with its own members.",
  ]
}

function describePrivacy({
  protection: { guarantee, secureAggregation },
  rows,
  epsilon = 0,
  plan,
  activities,
}: Proposal): Lines {
  const loss = `epsilon ${roundEpsilon(epsilon)} at delta ${guarantee?.delta}`
  if (rows)
    return [
      `Rows${rows.groupBy ? ` for each group of ${JSON.stringify(rows.groupBy)}` : ''}, with ${loss}. The site adds the noise, so this also holds against the center.`,
      isWeak(epsilon) && 'So large an epsilon is no protection that you can rely on.',
      'Whether a round fails has no noise, and a crafted model can make that depend on one sample.',
    ]
  return [
    guarantee && `Nodes, with ${loss}. The center adds this noise, and can leave it out.`,
    secureAggregation &&
      `Updates are masked in groups of at least ${secureAggregation.minMembers}. The center can fill a group with its own members.`,
    "Only a Rows guarantee protects the site from the center and counts in the site's budget. This campaign has none.",
    getPlanType(plan).needsModel &&
      `The center chooses the ${growsTrees({ activities }) ? 'bins and the trees' : 'parameters'}, and crafted ones can reveal single samples.`,
  ]
}
