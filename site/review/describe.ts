// Tells the owner what a campaign computes and what would leave the site. Pure. It must agree with what a training pod
// sends, which edge-agent/trainer/privacy/disclosure.ts limits for protected campaigns.
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { parseStrategy } from '#federation/coordinator/plan/plan.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { getStatisticsRequest, parseStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import { tryParseJson } from '#lib/attempt.ts'
import type { DatasetPolicy, RegisteredTrainer, SitePolicy } from '../policy.ts'
import type { LocalDataset } from './dataset.ts'
import { describePlace } from './files.ts'
import type { ReviewedModel } from './model.ts'
import type { Proposal } from './proposal.ts'
import { getMinCount, roundEpsilon } from './rules.ts'

export interface ReviewFacts {
  readonly proposal: Proposal
  readonly policy: SitePolicy
  readonly dataset: DatasetPolicy
  readonly files: LocalDataset
  readonly model: ReviewedModel | undefined
  readonly trainer: RegisteredTrainer | undefined
  readonly budget: string | undefined
}

type Lines = readonly (string | false | undefined)[]

export function describeCampaign(facts: ReviewFacts): string[] {
  const { proposal, policy, dataset, files, model, trainer, budget } = facts
  const { namespace, name } = proposal.plan
  const sections: Record<string, Lines> = {
    Campaign: [
      `${namespace}/${name}: ${proposal.activities.join(' and ')}, at most ${proposal.rounds} ${proposal.rounds === 1 ? 'round' : 'rounds'}`,
    ],
    'Data set': [`${proposal.dataset} at ${describePlace(files.path, dataset)}`],
    Reads: trainer
      ? [`whatever this command reads: ${JSON.stringify(trainer.command)}`]
      : describeReading(proposal),
    Model: model
      ? [`${proposal.model}: ${model.operators}`, `digest ${model.digest}`, `file ${model.file}`]
      : [],
    Settings: describeSettings(proposal),
    Sends: [
      ...listSent(facts),
      proposal.sendsColumns && !trainer && 'with each result: a digest of the column names',
      policy.messages === 'Full'
        ? 'on a failure: its reason and message; and notes on skipped data'
        : 'on a failure: its reason, without details',
    ],
    Privacy: [...describePrivacy(proposal), budget],
    Decision: [
      policy.approval === 'EachCampaign'
        ? 'It applies to this campaign only.'
        : 'It also applies to later campaigns of this namespace with the same model and settings.',
    ],
  }
  return Object.entries(sections).flatMap(([title, lines]) =>
    lines
      .filter((line) => typeof line === 'string')
      .map((line, index) => (index === 0 ? title : '').padEnd(10) + line),
  )
}

const formatFields = (fields: object): string[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}: ${JSON.stringify(value)}`,
  )

function describeReading({ data: { featureColumns, labelColumns, ...others } }: Proposal): Lines {
  const inputs = others['labels'] ? 'the content of every file' : !featureColumns && 'all columns'
  return [inputs, ...formatFields({ columns: featureColumns, 'label columns': labelColumns, ...others })]
}

function describeSettings({ plan }: Proposal): Lines {
  const request = getStatisticsRequest(plan)
  if (request !== undefined) return formatFields(parseStatisticsRequest(request))
  const {
    local: { evaluation, trainer, ...local },
    survey,
    ...texts
  } = plan.training
  const shown = plan.task
    ? { training: texts.training, evaluation, trainer }
    : { ...texts, evaluation, trainer }
  const parsed = Object.entries(shown).map(([name, json]) => [name, json && tryParseJson(json)] as const)
  return [
    !plan.task &&
      formatFields({ ...local, holdoutSplit: local.holdoutSplit.split('_').at(-1)?.toLowerCase() }).join(
        ', ',
      ),
    ...formatFields({ ...Object.fromEntries(parsed), survey }),
  ]
}

const DATA_COUNTS = 'the numbers of rows, samples and skipped rows'
const ABOUT_DATA = 'whether the samples have changed, and whether a GPU is used'

function listSent({ proposal, model, trainer }: ReviewFacts): Lines {
  const { plan, activities, protection } = proposal
  const floor = getMinCount(proposal)
  if (!model)
    return [
      `once, for each column and group above: counts, missing values, mean, deviation, and histogram or category counts; cells below ${floor} rows are suppressed`,
      `once: ${DATA_COUNTS}`,
    ]
  const metrics = trainer
    ? "the trainer's loss, sample count and declared metrics"
    : `loss, metrics and sample count; from ${floor} samples on, the sums behind the metrics and baselines, such as class counts, a confusion matrix or histograms of scores`
  if (plan.task) return [`once, on all samples: ${metrics}`, `once: ${DATA_COUNTS}, ${ABOUT_DATA}`]
  const { sections, needsInitialLoss } = createStrategy(parseStrategy(plan.training))
  const update = `each round: the change of the ${model.parameters} shared parameters${sections.length > 0 ? ", and of the strategy's control values" : ''}`
  if (isPrivate(plan)) return listProtected(update, protection)
  return [
    activities.includes('Survey') &&
      `once, if scales or class weights need it, and from ${floor} samples on: the count, mean and deviation of each column and of the label, and the count of each class`,
    `${update}, unmasked and without noise`,
    `each round: the numbers of training samples and steps, the progress, and the loss ${needsInitialLoss ? 'before and ' : ''}during training`,
    `each round and for the initial model, on the held-out samples: ${metrics}`,
    `each round: ${DATA_COUNTS}, ${ABOUT_DATA}`,
  ]
}

function listProtected(update: string, { guarantee, secureAggregation }: Protection): Lines {
  const noise = guarantee?.type === 'Rows' ? 'with noise' : 'without noise'
  return [
    `${update}, ${secureAggregation ? 'masked' : 'unmasked'} and ${noise}`,
    secureAggregation &&
      `each round: keys and key shares for the masks${guarantee ? '' : ', and the masked number of samples'}`,
    `each round, on the held-out samples: ${guarantee?.metric.name ?? 'loss and metrics to three digits'}, unmasked and ${noise}`,
    `each round: progress in tenths, ${ABOUT_DATA}`,
  ]
}

function describePrivacy({
  protection: { guarantee, secureAggregation },
  rows,
  epsilon = 0,
  activities,
}: Proposal): Lines {
  const loss = `epsilon ${roundEpsilon(epsilon)} at delta ${guarantee?.delta}`
  if (rows)
    return [
      `Rows, with ${loss}. The site adds the noise, so this also holds against the center.`,
      'Whether a round fails has no noise, and a crafted model can make that depend on one sample.',
    ]
  return [
    guarantee && `Nodes, with ${loss}. The center adds this noise, and can leave it out.`,
    secureAggregation &&
      `Updates are masked in groups of at least ${secureAggregation.minMembers}. The center can fill a group with its own members.`,
    "Only a Rows guarantee protects the site from the center and counts in the site's budget. This campaign has none.",
    !activities.includes('Statistics') &&
      'The center chooses the parameters, and crafted ones can reveal single samples.',
  ]
}
