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
  .describe('Standard deviation of the noise added to the metric. Set only with privacy.guarantee.')

export const GuaranteeStatus = z
  .object({
    type: z.string().max(32).describe('What is protected: Nodes, Rows, or Groups (if rows.groupBy is set).'),
    groupBy: ProtectedColumns,
    spentEpsilon: z.number().min(0).describe('Privacy loss (epsilon) of the rounds so far, rounded up.'),
    spentRounds: count(
      'Number of rounds that count toward spentEpsilon. With type Nodes, a round counts once the hub merges it. With Rows or Groups, it counts once the hub assigns it to the nodes.',
    ),
    epsilon: z.number().describe("The spec's epsilon: the privacy loss after maxRounds rounds."),
    delta: z.number().describe("The spec's delta. It applies to both epsilon and spentEpsilon."),
    noiseMultiplier: z
      .number()
      .describe(
        'Standard deviation of the noise, as a multiple of the clipping norm. With type Nodes, the noise is added once per round. With Rows or Groups, it is added in each training step.',
      ),
  })
  .describe(
    "Privacy loss of this campaign alone. For the total of several campaigns, see the EdgeModel's versions or a PrivacyBudget.",
  )
export type GuaranteeStatus = z.output<typeof GuaranteeStatus>

export const MAX_GROUPS = 32

const Group = z.object({
  state: z
    .string()
    .max(32)
    .describe(
      'A group passes through Sharing (members exchange secrets), Sending (they upload masked updates) and Unmasking, and ends as Summed. It can instead end as Dissolved (too few members or too little time remained), NotOpened (unmasking failed) or Rejected (the sum is implausible).',
    ),
  members: count('Nodes in the group.'),
  counted: count("Members whose updates are in the group's sum."),
  clampedValues: count(
    'Number of parameter changes that exceeded maxChange and were cut to it. If this field appears, maxChange is too small. Omitted if the number is 0, or if privacy.guarantee hides it.',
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
      .describe('The groups of nodes that mask their updates together in the current round.'),
  })
  .describe('State of the protections in spec.privacy or, for trees, of the masking of histograms.')
export type PrivacyStatus = z.output<typeof PrivacyStatus>

export const RoundClipping = z
  .object({
    norm: z.number().min(0).optional().describe('Clipping norm. Larger updates were scaled down to it.'),
    clipped: count('Number of clipped updates. Omitted if spec.privacy hides the number.').optional(),
    capped: count(
      'Number of updates whose sample count exceeded maxSamples. Omitted if spec.privacy hides the number.',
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
