// Kept runs for tests.
import { buildRecord } from '#crds/campaign-record/build.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { endedWith, FIRST_ROUND_MS, loggedRound, recordedCampaign } from '#crds/testing/records.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import type { KeptCampaign, KeptRun } from '../runs/format.ts'

const score = (alone: number, federated: number) => ({
  samples: 400,
  baseline: 0.6,
  start: 0.45,
  alone,
  federated,
  overAlone: { value: federated - alone, margin: 0.03 },
  overBaseline: { value: federated - 0.6, margin: 0.04 },
})

export const VERDICT: FederationVerdict = {
  formatVersion: 1,
  isStorable: true,
  metric: 'accuracy',
  better: 'Higher',
  scoredOn: 'HeldOut',
  baselineType: 'MostFrequentClass',
  overall: { ...score(0.82, 0.88), samples: 1200 },
  nodes: [
    { name: 'north', ...score(0.68, 0.9) },
    { name: 'south', ...score(0.86, 0.87) },
    { name: 'west', ...score(0.92, 0.87) },
    { name: 'east', skipped: 'NeverTrained' },
  ],
}

/** A completed campaign `churn`, with one round for each loss. */
export function keptRun(losses: readonly number[], changes: Partial<KeptCampaign> = {}): KeptRun {
  const status = { ...endedWith('Complete', 'RoundsDone'), metricName: 'loss' }
  const campaign = recordedCampaign(status, minimalRound({ rounds: losses.length }, 'churn'))
  const rounds = losses.map((loss, index) => loggedRound(index + 1, { metrics: { loss } }))
  const record = buildRecord(campaign, { nowMs: FIRST_ROUND_MS, rounds })
  return { command: 'run', campaigns: [{ namespace: 'default', record, findings: [], ...changes }] }
}
