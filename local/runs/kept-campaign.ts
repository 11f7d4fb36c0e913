// Closes the record of a local campaign, which nothing will update later. Pure.
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { critical, info } from '#crds/problems/advice.ts'
import { toFinding } from '#insights/diagnosis/symptom.ts'
import type { Finding } from '#insights/finding.ts'
import type { KeptCampaign } from './format.ts'

const INTERRUPTED = info('The run was interrupted.', 'Run the folder again. A local run always starts over.')
const RUN_FAILED = critical(
  'The run ended with an error before the campaign had finished.',
  'Run the folder again to see the error.',
)

/** A cluster would keep waiting where a local run fails. An interrupted campaign counts as removed before its end. */
export function closeCampaign(kept: KeptCampaign, isInterrupted: boolean): KeptCampaign {
  const { namespace, record, findings } = kept
  if (record.outcome !== 'Running') return kept
  const object = { kind: 'FederatedRound', namespace, name: record.campaign.name } as const
  const close = (outcome: CampaignRecordSpec['outcome'], { reason }: Finding, all: Finding[]) => ({
    ...kept,
    record: { ...record, outcome, reason: reason.slice(0, 64), endedAt: record.updatedAt },
    findings: all,
  })
  const cause = findings.find(({ severity }) => severity !== 'Info')
  if (cause && !isInterrupted) return close('Failed', cause, findings)
  const problem = isInterrupted
    ? { reason: 'Interrupted', advice: INTERRUPTED }
    : { reason: 'RunFailed', advice: RUN_FAILED }
  const own = toFinding({ object, values: {} }, problem)
  return close(isInterrupted ? 'Deleted' : 'Failed', own, [own, ...findings])
}

/** Every simulation of a folder has the same UID and virtual start. Durations stay virtual. */
export function placeInRealTime(
  record: CampaignRecordSpec,
  uid: string,
  startMs: number,
): CampaignRecordSpec {
  const { campaign, startedAt, endedAt, updatedAt, rounds } = record
  const shift = (time: string): string =>
    new Date(Date.parse(time) - Date.parse(campaign.createdAt) + startMs).toISOString()
  return {
    ...record,
    campaign: { ...campaign, uid, createdAt: shift(campaign.createdAt) },
    startedAt: shift(startedAt),
    updatedAt: shift(updatedAt),
    ...(endedAt !== undefined && { endedAt: shift(endedAt) }),
    rounds: rounds.map((round) => ({
      ...round,
      completedAt: shift(round.completedAt),
      ...(round.startedAt !== undefined && { startedAt: shift(round.startedAt) }),
    })),
  }
}
