// Builds what the operator needs to select a campaign's participants.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { NodeFacts, PlanningState } from '#federation/wire/generated/tributary.ts'
import type { NodeLedger } from '../../fleet/node-ledger.ts'
import { getHistories } from './history-file.ts'
import { getSizes } from './sizes.ts'

/** Unchanged facts keep their identity, so comparing two states is cheap. */
export function buildPlanningState(
  ledger: Pick<NodeLedger, 'nodes'>,
  campaign: Campaign | undefined,
): PlanningState {
  const histories = campaign && getHistories(campaign)
  const nodes: NodeFacts[] = []
  for (const [node, { power, usage }] of ledger.nodes)
    nodes.push({ node, power, usage, history: histories?.get(node) })
  for (const [node, history] of histories ?? [])
    if (!ledger.nodes.has(node)) nodes.push({ node, power: undefined, usage: [], history })
  return { nodes, sizes: campaign && getSizes(campaign) }
}
