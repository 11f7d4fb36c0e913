// Explains why a round has no metrics.
import type { CampaignType } from '#federation/campaign-types.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'

const MAX_QUOTED_LENGTH = 512
const NO_EVALUATION =
  'had a trainer that reported no evaluation: it has no evaluate step, skipped it, or has no samples (see its log)'

export function explainMissingMetrics(
  round: Pick<Round, 'result' | 'listFailures' | 'evaluations' | 'missingEvaluations'>,
  { runsUserCode }: CampaignType,
): string {
  const failed = round
    .listFailures()
    .filter(({ during, participant }) => during === 'evaluation' && !round.evaluations.has(participant))
    .sort((a, b) => (a.participant < b.participant ? -1 : 1))
  const [first] = failed
  const example =
    first && `${first.participant}: ${first.reason}: ${first.message.slice(0, MAX_QUOTED_LENGTH)}`
  const silent = runsUserCode
    ? [...round.evaluations.values()].filter(({ samples }) => samples > 0).length
    : 0
  const isWithheld = [...round.evaluations.values()].some(({ isBelowFloor }) => isBelowFloor)
  const tooFew = isWithheld ? ", or fewer than a task's survey.minSamples or a site's require.minCount" : ''
  const causes = [
    [failed.length, `failed to evaluate (${example})`],
    [
      silent,
      "reported no value for any metric: compare trainer.container.metrics with the dropped names in a trainer's log",
    ],
    [round.evaluations.size - silent, `${runsUserCode ? NO_EVALUATION : 'had no held-out samples'}${tooFew}`],
    [round.missingEvaluations().length, 'disconnected or missed the evaluation deadline'],
  ] as const
  const found = causes
    .filter(([count]) => count > 0)
    .map(([count, cause]) => `${count} ${count === 1 ? 'node' : 'nodes'} ${cause}`)
  return found.length > 0
    ? found.join('; ')
    : 'no node was asked to evaluate: all had failed or were still training'
}
