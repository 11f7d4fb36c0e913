// The reasons for which a campaign's result is not published.
import { warning } from '../advice.ts'
import type { BriefFacts } from '../brief.ts'
import { DESCRIBE_CAMPAIGN, LIST_VERSIONS } from '../commands.ts'
import type { Rows } from '../row.ts'

/** Such as "accuracy 0.25, but v2 has 0.92". */
export function formatWithheldScores({ scores }: BriefFacts, fallback: string): string {
  if (!scores) return fallback
  const { metric, value, base, baseVersion } = scores
  // A result that fails mustImprove can be very close.
  const digits = value.toPrecision(3) === base.toPrecision(3) ? 6 : 3
  const format = (score: number): number => Number(score.toPrecision(digits))
  return `${metric} ${format(value)}, but v${baseVersion} has ${format(base)}`
}

const OVERRIDE = 'Unless a newer version exists, spec.publishAnyway: true publishes this result.'

export const WITHHELD = {
  WorseThanBase: {
    conditions: { Improved: 'Warning' },
    brief: (facts) => `not published: ${formatWithheldScores(facts, 'worse than its base')}`,
    advice: warning(
      'The trained model was not published, because it is clearly worse than the version that it would replace.',
      `Check the learning rate, the number of rounds and the nodes' newest data, and create the campaign again. ${OVERRIDE}`,
      DESCRIBE_CAMPAIGN,
    ),
  },
  NotImproved: {
    conditions: { Improved: 'Warning' },
    brief: (facts) => `not published: ${formatWithheldScores(facts, 'no better than its base')}`,
    advice: warning(
      "The trained model was not published. On the evaluators' data, it is no better than the version that the campaign started from.",
      `Check the participants' newest data and the training settings. ${OVERRIDE}`,
      DESCRIBE_CAMPAIGN,
    ),
  },
  NotCompared: {
    conditions: { Improved: 'Warning' },
    brief: 'not published: evaluators sent no scores',
    advice: warning(
      'The trained model was not published, because it could not be compared with the version that the campaign started from. The evaluators did not score both models.',
      `Repair the evaluators that the message names, and create the campaign again. ${OVERRIDE}`,
      DESCRIBE_CAMPAIGN,
    ),
  },
  PublishAnywayIgnored: {
    conditions: { PublishedAnyway: 'Warning' },
    message: (cause: string) => `spec.publishAnyway has no effect, because ${cause}`,
    brief: 'spec.publishAnyway has no effect',
    advice: warning(
      'The withheld result can no longer be published. It would replace a newer version, or the hub no longer has it.',
      'Remove spec.publishAnyway. To train from the current version, create the campaign again.',
      LIST_VERSIONS,
    ),
  },
} as const satisfies Rows
