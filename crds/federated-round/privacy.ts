// spec.privacy of a FederatedRound. privacy-rules.ts has the combinations that are rejected.
import * as z from 'zod'
import { BOUNDS, MIN_SAMPLING_RATE } from '#federation/privacy/settings.ts'
import { rule, validations } from '../common/rules.ts'
import { memberRequiresType, typeRequiresMember } from '../common/unions.ts'

const Rows = z
  .object({
    maximumNorm: BOUNDS.norm
      .default(1)
      .describe('Maximum L2 norm of the gradient of one sample or group. Larger gradients are scaled down.'),
    // The API server rounds a fractional minimum, so a rule has the exact one.
    samplingRate: z
      .number()
      .gt(0)
      .max(1)
      .optional()
      .describe(
        "Share of a node's samples (or groups) that each training step uses. A round has training.epochs / samplingRate steps. A node with more samples changes the model more, because every node divides the sum of a step's gradients by the same training.batchSize. A node needs no minimum number of samples. Required.",
      ),
    groupBy: BOUNDS.groupBy
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .optional()
      .describe(
        "Columns that identify a group of rows, such as a patient's ID. The guarantee then protects all of a group's rows on a node, instead of one row. The campaign's metric becomes a mean over groups. List the same columns as in the data set's groupBy.",
      ),
    minRows: BOUNDS.minRows
      .optional()
      .describe(
        'Rejected, because it can reveal more than its epsilon states: a campaign with this field fails with PrivacyConflict. Use samplingRate. The schema accepts the field only so that finished campaigns can be restored from a backup.',
      ),
  })
  .meta(
    validations(
      rule('has(self.samplingRate) || has(self.minRows)', 'set samplingRate, such as 0.15'),
      rule(
        '!has(self.minRows) || !(has(self.samplingRate) || has(self.groupBy))',
        'minRows is not supported: remove it, and use samplingRate',
        { fieldPath: '.minRows' },
      ),
      rule(
        `!has(self.samplingRate) || self.samplingRate >= ${MIN_SAMPLING_RATE}`,
        `samplingRate must be at least ${MIN_SAMPLING_RATE}`,
        { fieldPath: '.samplingRate' },
      ),
    ),
  )
  .describe('Settings for type Rows.')

const Guarantee = z
  .object({
    type: z
      .enum(['Nodes', 'Rows'])
      .describe(
        'Nodes: protects all data of one node. The hub adds the noise, so you must trust the hub. This type suits campaigns with about 100 nodes or more. Rows: protects one sample or group, even from the hub. Each node adds the noise itself while it trains (DP-SGD).',
      ),
    epsilon: BOUNDS.epsilon.describe('Privacy loss after maxRounds rounds. Lower means more noise.'),
    delta: BOUNDS.delta.describe(
      'Probability that the privacy loss exceeds epsilon. Choose it well below 1 / N, where N is the number of protected nodes or rows.',
    ),
    maxRounds: BOUNDS.maxRounds.describe(
      'Number of rounds that the noise is calibrated for. spec.rounds cannot exceed it.',
    ),
    maxMetric: BOUNDS.norm
      .optional()
      .describe(
        'Upper bound for a metric that has none of its own, such as loss. Noise can hide only bounded values: with a maxMetric of 5, a loss of 8 enters the mean as 5, and a negative one as 0. A campaign with a guarantee reports only one metric. Without maxMetric, it reports accuracy. With maxMetric, it reports until.metric, or loss if spec.until is unset.',
      ),
    rows: Rows.optional(),
  })
  .meta(validations(...memberRequiresType('Rows'), ...typeRequiresMember('Rows')))
  .describe('Differential privacy for the models and metrics of this campaign.')

const SecureAggregation = z
  .object({
    minMembers: BOUNDS.minMembers.default(5).describe('Minimum group size. The maximum is 32 nodes.'),
    maxChange: BOUNDS.norm
      .default(1)
      .describe(
        'Largest change of one parameter that a masked update can hold. Larger changes are cut to this value. If aggregation.clipping is set, the clipping norm is the limit instead.',
      ),
  })
  .describe("Groups of nodes mask their updates, so that the hub sees only the sum of each group's updates.")

export const Privacy = z
  .object({ guarantee: Guarantee.optional(), secureAggregation: SecureAggregation.optional() })
  .meta(
    validations(
      rule(
        'has(self.guarantee) || has(self.secureAggregation)',
        'privacy requires guarantee, secureAggregation or both',
      ),
    ),
  )
  .describe('Protects the data of the nodes; docs/guides/privacy.md explains how to choose. Immutable.')
