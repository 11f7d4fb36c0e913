// The runs that a campaign folder keeps.
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import type { KeptCampaign } from '#local/runs/format.ts'
import type * as Runs from '#local/runs/store.ts'

import type { Formats } from '../format.ts'
import { buildCampaignRecord, parseSpec, ROUND, STATISTICS_STATUS, STATUS } from './history.ts'

export const SCORES = {
  samples: 30,
  baseline: 0.5,
  start: 0.4,
  alone: 0.7,
  federated: 0.9,
  overAlone: { value: 0.2, margin: 0.05 },
  overBaseline: { value: 0.4, margin: 0.06 },
}
export const VERDICT: FederationVerdict = {
  formatVersion: 1,
  isStorable: true,
  metric: 'accuracy',
  better: 'Higher',
  scoredOn: 'HeldOut',
  baselineType: 'MostFrequentClass',
  isPersonal: true,
  isReconstruction: true,
  hasGrown: true,
  weights: 'Rough',
  withheldNodes: 1,
  metricError: 0.01,
  overall: SCORES,
  nodes: [{ ...SCORES, name: 'edge-a', skipped: 'Failed' }],
  omittedNodes: 2,
  notCompared: 'Interrupted',
}

const PROBLEM = {
  object: { kind: 'FederatedRound', namespace: 'city', name: 'traffic-1' },
  reason: 'DatasetMismatch',
  detail: 'one row',
  next: 'Add rows.',
} as const
const FINDING: KeptCampaign['findings'][number] = {
  ...PROBLEM,
  id: 'FederatedRound/city/traffic-1/DatasetMismatch',
  severity: 'Critical',
  cause: 'The campaign has failed.',
  nodes: [{ reason: 'Late', nodes: ['edge-a'], message: 'was still working' }],
  affected: [PROBLEM],
}

export const KEPT_RUN_FORMATS: Formats = {
  'kept runs': {
    write: async (load, folder) => {
      const { saveRun } = await load<typeof Runs>('cli/libraries/local/runs/store.ts')
      const spec = await parseSpec(load)
      const keep = async (status: typeof STATUS): Promise<KeptCampaign> => ({
        namespace: 'city',
        record: await buildCampaignRecord(load, { spec, status, rounds: [ROUND] }),
        findings: [],
      })
      const full = { ...(await keep(STATUS)), verdict: VERDICT, notice: 'no guarantee', findings: [FINDING] }
      await saveRun(folder, { command: 'simulate', campaigns: [full] })
      const others = await Promise.all([STATISTICS_STATUS, { ...STATUS, heldOutChangedIn: 2 }].map(keep))
      await saveRun(folder, { command: 'run', campaigns: others })
    },
    read: async (load, folder) =>
      await (await load<typeof Runs>('cli/libraries/local/runs/store.ts')).readRuns(folder),
  },
}
