// Closes the record of a local campaign, which nothing will update later. Pure.
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { type Advice, critical, info, warning } from '#crds/problems/advice.ts'
import { toFinding } from '#insights/diagnosis/symptom.ts'
import type { KeptCampaign } from './format.ts'

const INTERRUPTED = info('The run was interrupted.', 'Run the folder again. A local run always starts over.')
const RUN_FAILED = critical(
  'The run ended with an error before the campaign had finished.',
  'Run the folder again to see the error.',
)
const WARNED = warning('The run warned about its results.', 'Check the data and the nodes that it names.')

/** A cluster would keep waiting where a local run fails. An interrupted campaign counts as removed before its end. */
export function closeCampaign(
  kept: KeptCampaign,
  isInterrupted: boolean,
  warnings: readonly string[] = [],
): KeptCampaign {
  const { namespace, record } = kept
  const object = { kind: 'FederatedRound', namespace, name: record.campaign.name } as const
  const find = (reason: string, advice: Advice, message?: string) =>
    toFinding({ object, values: {} }, { reason, advice, message })
  const findings = [
    ...kept.findings,
    ...(warnings.length > 0 ? [find('ResultWarnings', WARNED, warnings.join('; '))] : []),
  ]
  if (record.outcome !== 'Running') return { ...kept, findings }
  const known = isInterrupted ? undefined : kept.findings.find(({ severity }) => severity !== 'Info')
  const cause = known ?? (isInterrupted ? find('Interrupted', INTERRUPTED) : find('RunFailed', RUN_FAILED))
  const outcome = isInterrupted ? 'Deleted' : 'Failed'
  return {
    ...kept,
    record: { ...record, outcome, reason: cause.reason.slice(0, 64), endedAt: record.updatedAt },
    findings: known ? findings : [cause, ...findings],
  }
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
