// Reads the budgets that apply to a campaign. Whenever a round may be allowed, they come from the API server: a cache
// could miss a budget that was just created or lowered.
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { findEntry, isOver, toBudget } from '#operator/privacy-budget/ledger.ts'
import { listReaders, type ReaderSources } from '#operator/privacy-budget/readers.ts'
import type { PrivacyBudgetResource } from '#operator/runtime/custom-resources.ts'
import { findOpenRound } from '../progress.ts'
import { discardRestoredProgress } from '../restore/restore.ts'
import { assessSituation } from '../situation.ts'
import type { Observation, ObservedBudgets } from '../types.ts'
import { getEvaluatorSpec } from '#crds/federated-round/spec-access.ts'

export interface BudgetSources extends ReaderSources {
  /** Both are absent in an environment without budgets. */
  budgets?: ReadonlyCache<PrivacyBudgetResource>
  listBudgets?: (namespace: string) => Promise<PrivacyBudgetResource[]>
}

/** Call it last: whether the budgets must be current depends on the rest of the observation. */
export async function observeBudgets(
  sources: BudgetSources,
  observed: Observation,
): Promise<ObservedBudgets> {
  const { namespace } = observed.campaign
  const cached = sources.budgets?.list(({ metadata }) => metadata.namespace === namespace) ?? []
  const known = select(sources, observed, cached)
  if (!sources.listBudgets || !needsCurrentBudgets(observed, known)) return known
  try {
    return select(sources, observed, await sources.listBudgets(namespace))
  } catch (error) {
    if (!(error instanceof ApiError) || ![403, 404].includes(error.status)) throw error
    // Without the CRD there are no budgets. Deleting a CRD deletes its objects first, which empties the cache.
    return error.isNotFound && cached.length === 0 ? { items: [] } : { items: [], problem: error.message }
  }
}

function needsCurrentBudgets(observed: Observation, cached: ObservedBudgets): boolean {
  const { campaign, hub } = observed
  const hasGuarantee = campaign.spec.privacy?.guarantee !== undefined
  if (hub.kind !== 'known') return false
  // The finalizer gives only one chance to return rounds. An ended campaign is woken when the cache changes.
  if (isOver(campaign)) return campaign.deleting && hasGuarantee
  if (hasGuarantee) return true
  if (findOpenRound(observed)) return false
  // A cached budget may have been deleted, and must not fail the campaign then.
  return (
    cached.items.length > 0 ||
    cached.onEvaluators !== undefined ||
    assessSituation(discardRestoredProgress(observed)).kind === 'planning'
  )
}

function select(
  sources: BudgetSources,
  { campaign, model }: Observation,
  resources: readonly PrivacyBudgetResource[],
): ObservedBudgets {
  if (resources.length === 0) return { items: [] }
  // With outputs.later, the labels come from a second data set.
  const datasets = [campaign.spec.dataset, model?.data?.later?.dataset]
  const neighbors = listReaders(sources, campaign.namespace)
  const items = resources
    .filter(
      ({ spec, account }) => datasets.includes(spec.dataset) || (account && findEntry(account, campaign.uid)),
    )
    .map((resource) => toBudget(resource, neighbors))
  const scored = campaign.spec.evaluators && [getEvaluatorSpec(campaign.spec)?.dataset, datasets[1]]
  const protecting = resources.find(({ spec }) => scored?.includes(spec.dataset))
  return {
    items: items.sort((a, b) => (a.name < b.name ? -1 : 1)),
    ...(protecting && { onEvaluators: { name: protecting.metadata.name, dataset: protecting.spec.dataset } }),
  }
}
