// Checks a campaign against the rules of the policy, which no approval overrides. Pure.
import { getPlanType } from '#federation/campaign-types.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { getStatisticsRequest, parseStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { areSameColumns } from '#federation/privacy/unit.ts'
import { DEFAULT_MIN_CELL_COUNT } from '#federation/statistics/suppress.ts'
import { findMinRows } from '#federation/privacy/min-rows.ts'
import {
  type Activity,
  type DatasetPolicy,
  getProtectedColumns,
  type RegisteredTrainer,
  type SitePolicy,
} from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { type Proposal, growsTrees } from './proposal.ts'

/** The noise is calibrated numerically, so an epsilon may exceed its target in the last digits. */
export const EPSILON_TOLERANCE = 1e-9

/** Above this epsilon, the noise hides little. At 100, a single noisy accuracy can reveal one row's label. */
export const MAX_PROTECTIVE_EPSILON = 10

export const isWeak = (epsilon = 0): boolean => epsilon > MAX_PROTECTIVE_EPSILON + EPSILON_TOLERANCE

export function findDatasetPolicy(
  policy: SitePolicy,
  name: string,
  activities: readonly Activity[],
): DatasetPolicy {
  const dataset = policy.datasets.get(name)
  if (!dataset) throw new Refusal(`the site has no data set ${name}`)
  const forbidden = activities.find((activity) => !dataset.allow.includes(activity))
  if (!forbidden) return dataset
  // A list replaces the default, so the remedy names all that the campaign needs.
  const remedy = growsTrees({ activities })
    ? `; its owner can list [${activities.join(', ')}] in datasets.${name}.allow of the policy file`
    : ''
  throw new Refusal(`the site's policy does not allow ${forbidden} on data set ${name}${remedy}`)
}

export function checkRules(
  policy: SitePolicy,
  proposal: Proposal,
): { dataset: DatasetPolicy; trainer: RegisteredTrainer | undefined } {
  const unsupported = findMinRows(proposal.protection)
  if (unsupported !== undefined) throw new Refusal(unsupported)
  const dataset = findDatasetPolicy(policy, proposal.dataset, proposal.activities)
  const trainer = proposal.trainer === undefined ? undefined : policy.trainers.get(proposal.trainer)
  if (proposal.trainer !== undefined && !trainer?.datasets.includes(proposal.dataset))
    throw new Refusal(`the site has no trainer ${proposal.trainer} for data set ${proposal.dataset}`)
  if (proposal.isEvaluator) checkEvaluator(dataset, proposal)
  const { handover, model = '', plan } = proposal
  if (handover && policy.guarded?.includes(qualifiedName({ namespace: plan.namespace, name: model })))
    throw new Refusal(
      "the site's owner accepts each version of this model by its digest, so the site serves no personalized one",
    )
  const missing = growsTrees(proposal)
    ? findMissingForTrees(dataset, proposal)
    : (findMissingUnit(dataset, proposal) ??
      findMissingGuarantee(dataset, proposal) ??
      findMissingLimit(dataset, proposal) ??
      findMissingGroup(dataset, proposal) ??
      findMissingCount(dataset, proposal))
  if (missing) throw new Refusal(`the site's policy for data set ${proposal.dataset} requires ${missing}`)
  return { dataset, trainer }
}

/** No change of the campaign's protection can meet these limits, so the message must not ask for one. */
function checkEvaluator({ require, budget }: DatasetPolicy, { dataset }: Proposal): void {
  const limit = budget
    ? 'budget'
    : (['guarantee', 'maxEpsilon', 'groupBy', 'minMembers'] as const).find((field) => require[field])
  if (!limit) return
  throw new Refusal(
    `the site's policy for data set ${dataset} has ${budget ? limit : `require.${limit}`}, but no protection covers an evaluator's data`,
  )
}

/** Of the limits, only the size of a group can be met by changing the campaign. */
function findMissingForTrees(
  { require: { guarantee, maxEpsilon, groupBy, minCount, minMembers = 0 }, budget }: DatasetPolicy,
  { protection }: Proposal,
): string | undefined {
  if (budget) return 'a guarantee (budget), which trees cannot give'
  if (groupBy) return 'a guarantee (require.groupBy), which trees cannot give'
  if (guarantee ?? maxEpsilon)
    return `a guarantee (require.${guarantee ? 'guarantee' : 'maxEpsilon'}), which trees cannot give`
  if (minCount) return 'a minimum count (require.minCount), but a bin of a histogram can hold a single row'
  if ((protection.maskedSums?.minMembers ?? 0) >= minMembers) return undefined
  return `trainer.trees.histograms Masked, with trainer.trees.minMembers of at least ${minMembers}`
}

/** The epsilon of one unit says nothing about another. */
function findMissingUnit(policy: DatasetPolicy, { rows }: Proposal): string | undefined {
  const {
    require: { guarantee, maxEpsilon, groupBy },
    budget,
  } = policy
  const unit = getProtectedColumns(policy)
  if (unit) {
    // A policy that only names `person` needs no Rows guarantee. One that also sets maxEpsilon or a budget does.
    const needsRows = guarantee !== 'Any' && (groupBy ?? budget ?? maxEpsilon ?? guarantee) !== undefined
    if (rows ? areSameColumns(rows.groupBy, unit) : !needsRows) return undefined
    return `privacy.guarantee of type Rows, with rows.groupBy ${JSON.stringify(unit)}${needsRows || guarantee ? '' : ', or no such guarantee'}`
  }
  if (!rows?.groupBy || !(budget ?? maxEpsilon ?? guarantee === 'Rows')) return undefined
  return "a guarantee for single rows, but the campaign protects groups; the site's owner can name the column of the person in the policy's person"
}

function findMissingGuarantee(
  { require: { guarantee, maxEpsilon }, budget }: DatasetPolicy,
  { rows, epsilon }: Proposal,
): string | undefined {
  if ((budget ?? guarantee === 'Rows') && !rows) return 'privacy.guarantee of type Rows'
  if (epsilon === undefined) return (guarantee ?? maxEpsilon) ? 'privacy.guarantee' : undefined
  if (epsilon <= (maxEpsilon ?? Infinity) + EPSILON_TOLERANCE) return undefined
  return `an epsilon of at most ${maxEpsilon}, but the campaign's noise gives ${roundEpsilon(epsilon)}`
}

/**
 * A Rows guarantee turns off the policy's `minCount`, because refusing a small data set would leak its number of rows.
 * This check keeps the center from evading `minCount` with a guarantee that is too weak to replace it.
 */
function findMissingLimit(
  { require: { minCount, maxEpsilon }, budget }: DatasetPolicy,
  { rows, epsilon = 0, data }: Proposal,
): string | undefined {
  if (!rows || minCount === undefined || (maxEpsilon ?? budget)) return undefined
  const remedy = "; to allow it, the site's owner can set require.maxEpsilon or a budget"
  if (isWeak(epsilon))
    return `a minimum count, which Rows replaces only up to epsilon ${MAX_PROTECTIVE_EPSILON}, but the campaign's noise gives ${roundEpsilon(epsilon)}${remedy}`
  return 'where' in data
    ? `a minimum count, which Rows does not replace if the data set has where${remedy}`
    : undefined
}

/** Returns warnings for the owner about settings that protect less than they seem to. */
export function listGaps(policy: DatasetPolicy, approval: SitePolicy['approval']): string[] {
  const {
    require: { guarantee, groupBy, maxEpsilon, minCount },
    budget,
  } = policy
  const gaps = [
    (guarantee ?? groupBy) !== undefined &&
      !(maxEpsilon ?? budget) &&
      `its policy requires a guarantee but sets no limit, so the center chooses epsilon and can repeat campaigns until the noise hides nothing; set a budget`,
    [maxEpsilon, budget?.epsilon].some((limit) => isWeak(limit)) &&
      `its policy allows an epsilon above ${MAX_PROTECTIVE_EPSILON}, which is no protection that you can rely on`,
    minCount !== undefined &&
      !budget &&
      approval === 'Automatic' &&
      'Rows campaigns are exempt from its require.minCount and need no approval, so what they reveal can add up without limit; set a budget',
    minCount !== undefined &&
      !getProtectedColumns(policy) &&
      'its require.minCount counts rows, not people; if someone can have several rows, name their column in person',
  ]
  return gaps.filter((gap) => gap !== false)
}

function findMissingGroup(
  { require: { minMembers = 0 } }: DatasetPolicy,
  { protection }: Proposal,
): string | undefined {
  if ((protection.secureAggregation?.minMembers ?? 0) >= minMembers) return undefined
  return `privacy.secureAggregation with minMembers of at least ${minMembers}`
}

function findMissingCount(
  { require: { minCount = 0 } }: DatasetPolicy,
  proposal: Proposal,
): string | undefined {
  if (getMinCount(proposal) >= minCount) return undefined
  const field = getPlanType(proposal.plan).hasMetrics ? 'survey.minSamples' : 'task.statistics.minCellCount'
  return `${field} of at least ${minCount}`
}

/** The fewest samples behind a loss, metric or update. Under Rows, the noise protects even a single sample. */
export function getOwnMinCount({ require }: DatasetPolicy, { rows }: Proposal): number | undefined {
  return rows ? undefined : require.minCount
}

/** The fewest samples that a summary, bin or confusion matrix describes. Infinity if the campaign sends none. */
export function getMinCount({ plan, data }: Proposal): number {
  if (!getPlanType(plan).hasMetrics) return getCellFloor(getStatisticsRequest(plan), data)
  if (isPrivate(plan)) return Infinity
  const { survey, local } = plan.training
  return Math.min(
    survey?.minimumSamples ?? Infinity,
    readEvaluationSettings(local.evaluation)?.minimumSamples ?? Infinity,
  )
}

function getCellFloor(request: string, data: Proposal['data']): number {
  return Math.max(
    parseStatisticsRequest(request).minCellCount ?? 0,
    Number(data['minCellCount'] ?? DEFAULT_MIN_CELL_COUNT),
  )
}

/** Rounds up, so that no text understates a privacy loss. */
export const roundEpsilon = (epsilon: number): number =>
  Math.ceil(Math.max(0, epsilon - EPSILON_TOLERANCE) * 1000) / 1000
