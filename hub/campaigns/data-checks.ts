// Decides what each node checks in its own data before it trains or evaluates: the order of its columns, and limits
// for the columns in which the survey found absurd values. A version hands both on to the campaigns that start from it.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { findMajorityColumns, listOtherColumns } from '#federation/coordinator/nodes/column-mismatch.ts'
import type { DataChecks } from '#federation/coordinator/store/records.ts'
import type { Outlier } from '#federation/coordinator/store/results.ts'
import { MAX_RATIO } from '#federation/survey/pooled-column.ts'
import { listNumberColumns, readsFileOrder } from '#training/data/learned-scales.ts'
import { formatList } from '#util/text/shorten.ts'
import type { BaseVersion } from './survey-phase.ts'

const MIXED_COLUMNS = 'MixedColumns'
const COLUMNS_REMEDY =
  'give all files the same columns in the same order, or create an EdgeModel that lists them in spec.inputs'

export function planDataChecks(
  { plan, survey }: Pick<Campaign, 'plan' | 'survey'>,
  { data = '', checks }: Pick<BaseVersion, 'data' | 'checks'>,
): DataChecks {
  const inherited = checks?.limits ?? []
  // Bins make extreme inputs harmless to trees, and a forest implies the limits of its label.
  const limits = getPlanType(plan).replacesModel
    ? []
    : inherited.length > 0
      ? inherited
      : listLimits(survey, data)
  return { limits, ...(readsFileOrder(data) && { columns: checks?.columns ?? '' }) }
}

function listLimits(survey: Campaign['survey'], data: string): DataChecks['limits'] {
  if (!survey) return []
  const { columns, labels } = survey.statistics()
  const numbers = new Set(listNumberColumns(data).map(({ place }) => place))
  return [...new Set(survey.listAbsurd().map(({ place }) => place))].flatMap((place) => {
    const column = place === undefined ? labels?.columns[0] : numbers.has(place) && columns[place]
    if (!column) return []
    const reach = MAX_RATIO * column.deviation
    return { place, minimum: column.mean - reach, maximum: column.mean + reach }
  })
}

/**
 * The first round with evaluations fixes the order: that of most nodes. Returns the nodes with other columns, which
 * leave themselves out of the later rounds. The campaign fails if there is no majority or no later round, or if a node
 * ignores the check. The caller must hold the campaign's lock.
 */
export async function settleColumns(campaign: Campaign, round: Round): Promise<Outlier[]> {
  const { start, plan } = campaign
  if (start?.checks?.columns === undefined) return []
  const { checks } = start
  const columns = checks.columns === '' ? findMajorityColumns(round) : checks.columns
  const others = listOtherColumns(round, columns)
  if (columns && !checks.columns) {
    const mixed = others.length > 0 && { mixedRound: round.number }
    await campaign.saveStart({ ...start, checks: { ...checks, columns }, ...mixed })
  }
  if (others.length === 0) return []
  const difference = `differ in name or order ${describeExpected(round, columns)}`
  if (campaign.start?.mixedRound !== round.number || round.number === plan.round?.rounds) {
    const message = `the columns of ${formatList(others, 3)} ${difference}; ${COLUMNS_REMEDY}`
    await campaign.saveFailure({ reason: MIXED_COLUMNS, message })
    return []
  }
  const message = `its columns ${difference}, so it is left out of the later rounds; ${COLUMNS_REMEDY}`
  return others.map((node) => ({ node, round: round.number, message }))
}

/** Such a round has no metrics and is never published. */
export function mixesColumns({ start, failure, current }: Campaign, round: number): boolean {
  return start?.mixedRound === round || (failure?.reason === MIXED_COLUMNS && current?.number === round)
}

/** A campaign can end before its last round, as when its budget is spent. */
export async function rejectMixedRound(campaign: Campaign, round: number): Promise<void> {
  if (!mixesColumns(campaign, round)) return
  const message = `round ${round} merged updates of nodes with other columns; ${COLUMNS_REMEDY}`
  if (!campaign.failure) await campaign.locked(() => campaign.saveFailure({ reason: MIXED_COLUMNS, message }))
  campaign.changed()
  throw new RequestError('conflict', MIXED_COLUMNS, message)
}

/** The names stay on the nodes, so the order is described by the nodes that have it. */
function describeExpected({ evaluations }: Round, columns: string | undefined): string {
  if (!columns) return 'from each other, and no order has a majority'
  const nodes = [...evaluations.values()].flatMap((each) =>
    each.columns === columns ? each.participant : [],
  )
  return `from those that the model expects${nodes.length > 0 ? `, as on ${formatList(nodes.sort(), 3)}` : ''}`
}
