// The number of updates that a round needs. Pure.
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { getFewestUpdates } from '#federation/aggregation/preconditions.ts'
import { flattenUnion } from '../common/unions.ts'
import { MAX_QUORUM } from './completion.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from './federated-round.ts'
import { getTrees } from './spec-access.ts'

/**
 * Unless the spec states it, the quorum is a majority, so that no minority's data decides a round.
 * @param nodes the number of nodes that should train, including those that are offline or cannot read their data
 */
export function getQuorum(spec: FederatedRoundSpec, nodes: number): number {
  const { completion, participants, aggregation } = spec
  if (completion.minUpdates !== undefined) return completion.minUpdates
  const strategy = readStrategyConfiguration(flattenUnion(aggregation.strategy))
  const majority = Math.floor(Math.min(nodes, participants.perRound ?? nodes) / 2) + 1
  const most = strategy.type === 'FedBuff' ? strategy.bufferSize : MAX_QUORUM
  return Math.max(Math.min(majority, most), getFewestUpdates(strategy), getGroupSize(spec) ?? 1)
}

/** The fewest nodes that mask their updates together. Undefined without masks. */
export function getGroupSize(spec: FederatedRoundSpec): number | undefined {
  const trees = getTrees(spec)
  return (trees?.histograms === 'Masked' ? trees : spec.privacy?.secureAggregation)?.minMembers
}

/** For those that read a campaign's status instead of counting its nodes. */
export function getReportedQuorum(campaign: {
  readonly spec: FederatedRoundSpec
  readonly status?: FederatedRoundStatus | undefined
}): number {
  return campaign.spec.completion.minUpdates ?? campaign.status?.settings?.minUpdates ?? 1
}
