// Adds to a container campaign's results what `tributary run` has no other place for.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { andMore } from '#util/text/shorten.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import type { TrainerRecord } from '#local/pods/trainers.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { formatNodeNotes } from '../output/data-status.ts'
import { formatResults, formatWarnings } from '../output/results.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>

/** `isTested` omits the table of classes, because that of the test set follows. */
export function formatLocalResults(
  campaign: Campaign,
  records: readonly TrainerRecord[],
  isTested = false,
): string[] {
  const results = formatResults(campaign, undefined, isTested)
  const added = listTrainerNotes(campaign, records)
  if (added.length === 0) return results
  return [
    ...(results.length > 0 ? results : [`\nResults of ${campaign.metadata.name}:`]),
    ...added.map((line) => `  ${line}`),
  ]
}

/** The lines of `formatLocalResults` that warn. */
export function listLocalWarnings(campaign: Campaign, records: readonly TrainerRecord[]): string[] {
  return [...formatWarnings(campaign.status ?? {}), ...listTrainerNotes(campaign, records)]
}

function listTrainerNotes(campaign: Campaign, records: readonly TrainerRecord[]): string[] {
  // The built-in engine's notes are read from its logs.
  if (!getCampaignType(campaign.spec).runsUserCode) return []
  const notes = [...formatNodeNotes(campaign.status?.data), ...formatLogHint(campaign, records)]
  return notes.map((line) => escapeControlChars(line))
}

/** Only the log names the metrics that were dropped, or the error of an evaluate task. */
function formatLogHint({ metadata, status }: Campaign, records: readonly TrainerRecord[]): string[] {
  if (!status?.conditions?.some(({ reason }) => reason === 'NoEvaluations')) return []
  const [first, ...others] = records
    .filter(({ campaignUid }) => campaignUid === metadata.uid)
    .map(({ log }) => log)
    .sort()
  if (first === undefined) return []
  return [
    `For the cause, such as metrics with other names, see the trainer's log: ${first}${andMore(others.length)}`,
  ]
}
