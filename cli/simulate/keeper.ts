// Collects the campaigns of a simulation as they end, so that those before an interruption are kept too.
import { randomUUID } from 'node:crypto'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import { placeInRealTime } from '#local/runs/kept-campaign.ts'
import type { Observation } from '#simulation/engine/observer.ts'
import { getNotice } from '#simulation/report/notice.ts'
import { type EndedCampaign, RunKeeper } from '../run/keeper.ts'

export function createSimulationKeeper(
  folder: string,
  startMs: number,
  signal: AbortSignal,
): { keeper: RunKeeper; onEnd: (observation: Observation) => void } {
  const ended: EndedCampaign[] = []
  return {
    keeper: new RunKeeper({
      folder,
      command: 'simulate',
      signal,
      listCampaigns: () => Promise.resolve(ended),
    }),
    onEnd: ({ campaign, record, now }) => {
      const spec = record?.spec ?? buildRecord(campaign, { nowMs: now(), rounds: [] })
      ended.push({
        campaign,
        notice: getNotice({ round: campaign }),
        record: placeInRealTime(spec, randomUUID(), startMs),
        findings: diagnose({ now: now(), campaigns: [campaign], models: [], profiles: [], isLocal: true }),
      })
    },
  }
}
