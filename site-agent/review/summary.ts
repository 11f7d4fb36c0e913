// Tells an owner who is no expert who asks, what is read, what leaves and how it is protected. describe.ts has the
// details. Pure.
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { blobFile } from '#federation/wire/blob-files.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import { getMasking } from '#federation/privacy/settings.ts'
import { formatList } from '#util/text/shorten.ts'
import { getProtectedColumns } from '../policy.ts'
import type { FitRequest } from '../state.ts'
import { type Topic, describeTopics } from '../disclosure/topics.ts'
import { listColumnUses } from './columns.ts'
import {
  type Lines,
  describeConsequences,
  describeMinimum,
  describeSources,
  formatSections,
  MASKED_TREES,
  quotePurpose,
} from './describe.ts'
import type { ReviewFacts } from './facts.ts'
import { describePlace } from './files.ts'
import { type Proposal, growsTrees } from './proposal.ts'
import { getOwnMinCount, isWeak, roundEpsilon } from './rules.ts'

const MAX_NAMES = 100

/** The check of the owner's file goes between the two parts. */
export function summarizeCampaign(facts: ReviewFacts): {
  start: string[]
  end: string[]
  fit: FitRequest | undefined
} {
  const { proposal, files, dataset } = facts
  const { plan, rounds, purpose } = proposal
  const wish = {
    Training: `to train a model on your data, in at most ${rounds} ${rounds === 1 ? 'round' : 'rounds'}`,
    Evaluation: 'to test a model on your data',
    Statistics: 'for statistics of your data',
    Evaluator: `your site to be an evaluator: it never trains, and tests the first model and ${rounds === 1 ? 'one more' : `up to ${rounds} more`} on all your rows`,
  }[proposal.isEvaluator ? 'Evaluator' : getPlanType(plan).task]
  const start = formatSections({
    Who: [`The center asks ${wish}. Its campaign is ${plan.namespace}/${plan.name}.`],
    Purpose: [
      purpose
        ? `${quotePurpose(purpose)} (the center's claim, which the site cannot check)`
        : 'The center has given none.',
    ],
    Reads: [
      `Your data set ${proposal.dataset}, at ${describePlace(files, dataset)}`,
      ...describeSources(facts),
      ...describeColumns(facts),
    ],
    Leaves: describeResults(facts),
    Privacy: proposal.rows
      ? describeNoise(facts)
      : [...describeExposure(proposal), ...describeMinimum(facts)],
  })
  return { start, end: formatSections(describeConsequences(facts)), fit: toFitRequest(facts) }
}

function toFitRequest({ proposal, dataset, files, model, trainer }: ReviewFacts): FitRequest | undefined {
  if (trainer) return undefined
  const { plan, rows, retrains } = proposal
  const request = {
    configuration: files.configuration,
    dir: files.dir,
    rows,
    minimum: getOwnMinCount(dataset, proposal),
  }
  const manifest = model?.graphs['manifest']
  if (!manifest) return request
  const { holdoutFraction: fraction, holdoutSplit: kind, seed } = plan.training.local
  return { ...request, manifest: blobFile(model.dir, manifest), split: { fraction, kind, seed, retrains } }
}

function describeColumns({ proposal: { data }, dataset, trainer }: ReviewFacts): Lines {
  if (trainer) return [`Whatever this command reads: ${JSON.stringify(trainer.command)}`]
  // The site has validated these settings with their paths.
  const settings = data as DatasetConfiguration
  const originals = new Map(
    Object.entries({ ...settings.rename, ...dataset.rename }).map(([from, to]) => [to, from]),
  )
  const format = (names: readonly string[]): string =>
    formatList(
      [...new Set(names)].map((name) =>
        [name, originals.get(name) ?? []]
          .flat()
          .map((each) => JSON.stringify(each))
          .join(' from your '),
      ),
      MAX_NAMES,
    )
  const { featureColumns: inputs = [], labelColumns, unlabeled, labels: media } = settings
  const labels = unlabeled ? [] : labelColumns
  const shown = new Set([...inputs, ...labels])
  const others = listColumnUses({ ...settings, rename: undefined, columns: undefined })
    .map(({ name }) => name)
    .filter((name) => !shown.has(name))
  return [
    media && 'The content of every file, and its label',
    inputs.length > 0 ? `Columns: ${format(inputs)}` : !media && 'All columns',
    labels.length > 0 && `To predict: ${format(labels)}`,
    others.length > 0 && `To group, order, weigh or choose rows: ${format(others)}`,
  ]
}

function describeResults(facts: ReviewFacts): Lines {
  const { protection, rows } = facts.proposal
  const noise = rows ? 'with noise' : 'without noise'
  const mask = getMasking(protection) ? ', and masked so that only its sum with other sites shows' : ''
  const texts: Partial<Record<Topic, string>> = {
    survey: 'Once: the count, mean and spread of each column, and the count of each class.',
    cells: 'Once: the counts, mean, spread and distribution of each column.',
    update: `Each round: what the model has learned from your data, ${noise}${mask}.`,
    metrics: `How well the model predicts your data, ${noise}.`,
    sums: `The counts behind that result${facts.dataset.require.minCount ? '' : ', which can include scores of single samples'}.`,
    counts: 'Your exact numbers of rows.',
  }
  const sent = [...describeTopics(facts).keys()].map((topic) => texts[topic])
  return [...sent, "The site's state and its failures. No file is sent."]
}

function describeNoise({ proposal: { rows, epsilon = 0 }, dataset }: ReviewFacts): Lines {
  const group = rows?.groupBy?.map((name) => JSON.stringify(name)).join(' and ')
  const unit = group ? `all rows with the same ${group} together` : 'each single row'
  return [
    isWeak(epsilon)
      ? `Your site adds noise for ${unit}, but too little to rely on: with so large an epsilon, the center may learn about single ${group ? 'people' : 'rows'}.`
      : `Your site adds noise that protects ${unit}, also from the center.`,
    `The privacy loss is epsilon ${roundEpsilon(epsilon)} at delta ${rows?.delta}. A lower epsilon protects better.`,
    group
      ? `Someone whose rows are at two sites pays twice: the losses of both sites add up.`
      : 'Someone with several rows is protected less.',
    group &&
      !getProtectedColumns(dataset) &&
      'The center chose these groups. Check that they are people: someone in several groups is protected less.',
    "The approximate size of your data is not hidden: it shows in the update and in the round's duration.",
    'The center also sees whether a round fails here. No noise hides that.',
  ]
}

function describeExposure(proposal: Proposal): Lines {
  const { guarantee, secureAggregation, maskedSums } = proposal.protection
  return [
    growsTrees(proposal)
      ? 'Your site adds no noise. From what trees send, the center can rebuild much of your rows.'
      : 'Your site adds no noise, so a dishonest center could learn about single rows.',
    guarantee && 'The center says that it adds noise before it publishes the model. You have to trust it.',
    (secureAggregation ?? maskedSums) && "Masks help only if the other members are not the center's own.",
    maskedSums && MASKED_TREES,
  ]
}
