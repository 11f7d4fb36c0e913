// What a campaign's status says about its guarantee, its groups and clipping.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { describeGuarantee, type PrivacyStatus } from '#crds/federated-round/privacy-status.ts'
import { getTrees } from '#crds/federated-round/spec-access.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { accountEpsilon, formatEpsilon } from '#crds/privacy-budget/account.ts'
import type { Entry } from '#crds/privacy-budget/privacy-budget.ts'
import { countKnown, listUnconfirmed } from '#crds/privacy-budget/unconfirmed.ts'
import type { StatusRound } from '#crds/round-summary/stored.ts'
import type { Budget, Campaign } from './snapshot.ts'

/** Two standard deviations to either side then span all possible accuracies. */
const USELESS_ACCURACY_ERROR = 0.25

/** One phrase for each protection that the campaign has. */
export function describeProtection(
  { privacy, history, conditions }: FederatedRoundStatus,
  spec: Pick<FederatedRoundSpec, 'trainer'> = {},
): string[] {
  const { guarantee, secureAggregation } = privacy ?? {}
  const isLost = conditions?.some(({ reason }) => reason === 'HubDataLost')
  return [
    guarantee && describeGuarantee(guarantee, isLost ? 'at least ' : ''),
    secureAggregation &&
      describeGroups(secureAggregation, getTrees(spec) ? 'masked histograms' : 'secure aggregation'),
    history?.[0] && describeClipping(history[0]),
    history?.[0] && describeMetricNoise(history[0]),
  ].filter((part) => part !== undefined)
}

/**
 * Returns the campaign's entry in the budget, but only if it charges for rounds that may never have run. A restore from
 * a backup changes the campaign's UID, so look the entry up by the original one, `observedUid`.
 */
export const findUnconfirmedEntry = (
  { metadata, status }: Campaign,
  { account }: Budget,
): Entry | undefined =>
  listUnconfirmed(account).find(({ uid }) => uid === (status?.observedUid ?? metadata.uid))

/** One phrase for each budget that charges more rounds than the campaign's status shows. */
export function describeCharges(campaign: Campaign, budgets: readonly Budget[] = []): string[] {
  return budgets.flatMap((budget) => {
    const entry = findUnconfirmedEntry(campaign, budget)
    if (!entry) return []
    const epsilon = formatEpsilon(accountEpsilon(budget.spec, { entries: [entry] }, 'spent'), 2)
    return `PrivacyBudget ${budget.metadata.name} charges all ${entry.spent} reserved rounds (epsilon ${epsilon}), not only the ${countKnown(entry)} known to have run`
  })
}

function describeGroups({ groups }: NonNullable<PrivacyStatus['secureAggregation']>, name: string): string {
  const counts = [...Map.groupBy(groups, ({ state }) => state)].map(
    ([state, all]) => `${all.length} ${state}`,
  )
  if (counts.length === 0) return name
  const clamped = groups.reduce((sum, { clampedValues = 0 }) => sum + clampedValues, 0)
  const note = clamped > 0 ? `; ${clamped} changes exceeded maxChange and were cut off` : ''
  return `${name}, groups: ${counts.join(', ')}${note}`
}

function describeClipping({ round, updates, clipping = {} }: StatusRound): string | undefined {
  const { norm, clipped, capped } = clipping
  const parts = [
    ...(norm === undefined ? [] : [`clipping norm ${Number(norm.toPrecision(3))}`]),
    ...(clipped === undefined ? [] : [`${clipped} of ${updates} updates clipped`]),
    ...(capped ? [`${capped} of ${updates} weights capped`] : []),
  ]
  return parts.length === 0 ? undefined : `round ${round}: ${parts.join(', ')}`
}

function describeMetricNoise({ metrics, metricError = 0 }: StatusRound): string | undefined {
  return 'accuracy' in metrics && metricError >= USELESS_ACCURACY_ERROR
    ? 'the accuracy is mostly noise, so until and BestRound act on chance'
    : undefined
}
