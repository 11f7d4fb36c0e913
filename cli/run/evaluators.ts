// Words the evaluators' scores in a local run, and why a campaign published nothing.
import { findCondition } from '#crds/common/find-condition.ts'
import { describeScores } from '#insights/evaluators.ts'
import { sanitize } from '#insights/sanitize.ts'
import { isWithheld } from '#local/withheld.ts'
import { toKey } from '#operator/kube/types.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>

/** Returns a function to call with each new status. It prints each round once, however briefly that round lasted. */
export function createScoreReporter(print: (line: string) => void): (campaign: Campaign) => void {
  const lastShown = new Map<string, number>()
  return ({ metadata, status }) => {
    const { metricName = 'loss' } = status?.evaluators ?? {}
    for (const { round, evaluators } of status?.history?.toReversed() ?? []) {
      if (!evaluators || round <= (lastShown.get(toKey(metadata)) ?? 0)) continue
      lastShown.set(toKey(metadata), round)
      for (const line of describeResult({
        metadata,
        status: { evaluators: { ...evaluators, round, metricName } },
      }))
        print(line)
    }
  }
}

export function describeResult({ metadata, status = {} }: Omit<Campaign, 'spec'>): string[] {
  const before = status.evaluators?.base?.[status.evaluators.metricName]
  const comparison = before === undefined ? '' : `; the base version has ${Number(before.toPrecision(4))}`
  return describeScores(status).map((text) => sanitize(`${metadata.name}: ${text}${comparison}`))
}

export function describeWithheld(campaign: Campaign): string[] {
  if (!isWithheld(campaign)) return []
  const { message = '' } = findCondition(campaign, 'Improved') ?? {}
  return [sanitize(`${campaign.metadata.name} has no model to save and no verdict: ${message}`)]
}
