// Collects the campaigns of a simulation as they end, so that those before an interruption are kept too.
import { randomUUID } from 'node:crypto'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import { placeInRealTime } from '#local/runs/kept-campaign.ts'
import type { Observation } from '#simulation/engine/observer.ts'
import type { SimulationInput } from '#simulation/input.ts'
import { getNotice } from '#simulation/report/notice.ts'
import { printNote } from '../output/print.ts'
import { type EndedCampaign, RunKeeper } from '../run/keeper.ts'

/** Keeps only the folder's own campaigns. A copy without the guarantee has exact figures of the protected samples. */
export function createSimulationKeeper(
  { folder, campaign: { rounds } }: SimulationInput,
  startMs: number,
  signal: AbortSignal,
): { keeper: RunKeeper; onEnd: (observation: Observation) => void; repeats: EndedCampaign[] } {
  const ended: EndedCampaign[] = []
  const repeats: EndedCampaign[] = []
  // The folder's own campaigns come last, because `compare` shows the last ones.
  const listCampaigns = () => Promise.resolve([...repeats, ...ended])
  return {
    keeper: new RunKeeper({ folder, command: 'simulate', signal, listCampaigns }),
    repeats,
    onEnd: (observation) => {
      const { name } = observation.campaign.metadata
      if (rounds.some(({ metadata }) => metadata.name === name))
        ended.push(toEndedCampaign(observation, startMs))
      else printNote(`${name} is not kept with the run, because privacy does not protect its figures`)
    },
  }
}

export function toEndedCampaign({ campaign, record, now }: Observation, startMs: number): EndedCampaign {
  const spec = record?.spec ?? buildRecord(campaign, { nowMs: now(), rounds: [] })
  return {
    campaign,
    notice: getNotice({ round: campaign }),
    record: placeInRealTime(spec, randomUUID(), startMs),
    findings: diagnose({ now: now(), campaigns: [campaign], models: [], profiles: [], isLocal: true }),
  }
}
