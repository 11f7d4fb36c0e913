// status.privacy of a FederatedRound, the effect of clipping on a round, and how noised values are shown.
import * as z from 'zod'
import { describeUnit } from '#federation/privacy/unit.ts'
import { ProtectedColumns } from '../common/protected-columns.ts'
import { formatWithError } from '../common/with-error.ts'

const count = (description: string): z.ZodInt => z.int().min(0).describe(description)

export const MetricError = z
  .number()
  .min(0)
  .optional()
  .describe('Standard deviation of the noise in the metric. Set only with privacy.guarantee.')

export const GuaranteeStatus = z
  .object({
    type: z.string().max(32).describe('The protected unit: Nodes, Rows, or Groups with rows.groupBy.'),
    groupBy: ProtectedColumns,
    spentEpsilon: z.number().min(0).describe('Epsilon of the rounds in spentRounds, rounded up.'),
    spentRounds: count('Rounds that have been merged (Nodes) or assigned to nodes (Rows).'),
    epsilon: z.number().describe('Epsilon after maxRounds rounds, from the spec.'),
    delta: z.number().describe('The delta that epsilon and spentEpsilon hold for, from the spec.'),
    noiseMultiplier: z
      .number()
      .describe(
        'Standard deviation of the noise divided by the clipping norm, per round (Nodes) or step (Rows).',
      ),
  })
  .describe('Differential privacy of this campaign alone. Versions and PrivacyBudgets show totals.')
export type GuaranteeStatus = z.output<typeof GuaranteeStatus>

export const MAX_GROUPS = 32

const Group = z.object({
  state: z
    .string()
    .max(32)
    .describe('Sharing, Sending, Unmasking, Summed, Dissolved, NotOpened or Rejected.'),
  members: count('Nodes in the group.'),
  counted: count("Members whose updates are in the group's sum."),
  clampedValues: count(
    'Number of parameter changes that were clamped to maxChange. If there are any, maxChange is too small. Omitted if there are none, or if a guarantee hides the number.',
  ).optional(),
})

export const PrivacyStatus = z
  .object({
    guarantee: GuaranteeStatus.optional(),
    secureAggregation: z
      .object({
        groups: z.array(Group).max(MAX_GROUPS).describe('The newest groups, oldest first.'),
        ungrouped: count('Nodes that have trained and wait for a group.'),
      })
      .optional()
      .describe('Groups of the current round.'),
  })
  .describe('State of spec.privacy, or of the masked histograms of trees.')
export type PrivacyStatus = z.output<typeof PrivacyStatus>

export const RoundClipping = z
  .object({
    norm: z.number().min(0).optional().describe('Norm that updates were scaled down to.'),
    clipped: count('Updates that exceeded the norm. Omitted if privacy hides the count.').optional(),
    capped: count(
      'Updates that claimed more than maxSamples. Omitted if privacy hides the count.',
    ).optional(),
  })
  .describe('Effect of aggregation.clipping and aggregation.maxSamples.')
export type RoundClipping = z.output<typeof RoundClipping>

/** The text of a METRIC column. */
export const formatMetricValue = (value: number, error: number | undefined): string =>
  error === undefined ? value.toFixed(3) : formatWithError(value, error)

/** Such as "guarantee Nodes: epsilon 3.1 of 8 spent (delta 0.000001, noise multiplier 3.1)". */
export function describeGuarantee(guarantee: GuaranteeStatus, bound: '' | 'at least ' = ''): string {
  const { type, groupBy, spentEpsilon, epsilon, delta, noiseMultiplier } = guarantee
  return `guarantee ${describeUnit({ protects: type, groupBy })}: ${bound}epsilon ${spentEpsilon} of ${epsilon} spent (delta ${delta}, noise multiplier ${Number(noiseMultiplier.toPrecision(3))})`
}
