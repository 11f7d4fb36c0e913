// The messages of an export to MLflow.
import { countOf } from '#util/text/count.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { formatList, truncate } from '#util/text/shorten.ts'
import type { Limits } from './limits.ts'
import { CHANGED_PREFIX, type SyncReport } from './sync.ts'

const MAX_EXAMPLES = 5
const MAX_EXAMPLE_LENGTH = 120

export function describeExport({ result, runId, points }: SyncReport, record: CampaignRecordSpec): string {
  switch (result) {
    case 'unchanged':
      return `unchanged run ${runId}`
    case 'deleted':
      return `skipped: run ${runId} is deleted in MLflow; restore it, or purge it with "mlflow gc" to export it again`
    case 'ahead':
      return `skipped: run ${runId} is newer than the record, which may come from a backup`
    case 'created':
    case 'updated':
      return `${result} run ${runId}: ${describeRounds(record)}, ${countOf(points, 'new value')}`
  }
}

function describeRounds({ roundCounts: { finished, kept, thinned, missing } }: CampaignRecordSpec): string {
  if (kept === finished) return countOf(finished, 'round')
  const gaps = [thinned > 0 && `${thinned} thinned`, missing > 0 && `${missing} missing`].filter(Boolean)
  return `${kept} of ${finished} rounds (${gaps.join(' and ')} in the record)`
}

export function listNotes({ result, changedParams, duplicates }: SyncReport, limits: Limits): string[] {
  const isWritten = result === 'created' || result === 'updated'
  const renamed = [...limits.renamed].map(([from, to]) => `${JSON.stringify(from)} to ${to}`)
  const notes: [string, readonly string[]][] = [
    ['renamed for MLflow', isWritten ? renamed : []],
    ['truncated for MLflow', isWritten ? limits.truncated : []],
    [`changed since the first export, and now in the tags ${CHANGED_PREFIX}*`, changedParams],
    ['further runs of this campaign, which are not updated', duplicates],
  ]
  return notes
    .filter(([, items]) => items.length > 0)
    .map(([what, items]) => `${what} (${items.length}): ${listExamples(items)}`)
}

export function listExamples(items: readonly string[]): string {
  const shown = items.map((item) => truncate(item, MAX_EXAMPLE_LENGTH, { keep: MAX_EXAMPLE_LENGTH }))
  return formatList(shown, MAX_EXAMPLES)
}
