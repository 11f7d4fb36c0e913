// spec.privacy of a FederatedRound. privacy-rules.ts has the combinations that are rejected.
import * as z from 'zod'
import { BOUNDS, MIN_SAMPLING_RATE } from '#federation/privacy/settings.ts'
import { rule, validations } from '../common/rules.ts'
import { memberRequiresType, typeRequiresMember } from '../common/unions.ts'

const Rows = z
  .object({
    maximumNorm: BOUNDS.norm
      .default(1)
      .describe('L2 norm that the gradient of each sample or group is scaled down to.'),
    // The API server rounds a fractional minimum, so a rule has the exact one.
    samplingRate: z
      .number()
      .gt(0)
      .max(1)
      .optional()
      .describe(
        "Share of a node's samples or groups in each step. A round has training.epochs / samplingRate steps. Every node divides a step's summed gradients by training.batchSize, so a node with more samples moves the model further. Nodes need no minimum number of samples.",
      ),
    groupBy: BOUNDS.groupBy
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .optional()
      .describe(
        "Protects all rows of a group at a node, such as a patient, instead of one row. It must equal the data set's groupBy, and needs samplingRate. The released metric is then a mean over groups.",
      ),
    minRows: BOUNDS.minRows
      .optional()
      .describe(
        'Older alternative to samplingRate. Every node is treated as if it had this many training samples, not counting held-out ones. A node with fewer fails with DatasetTooSmall. A higher value needs less noise.',
      ),
  })
  .meta(
    validations(
      rule(
        'has(self.samplingRate) != has(self.minRows)',
        'set either samplingRate, such as 0.15, or minRows',
      ),
      rule(
        `!has(self.samplingRate) || self.samplingRate >= ${MIN_SAMPLING_RATE}`,
        `samplingRate must be at least ${MIN_SAMPLING_RATE}`,
        { fieldPath: '.samplingRate' },
      ),
      rule('!has(self.groupBy) || has(self.samplingRate)', 'groupBy needs samplingRate in place of minRows', {
        fieldPath: '.groupBy',
      }),
    ),
  )
  .describe('Parameters of type Rows.')

const Guarantee = z
  .object({
    type: z
      .enum(['Nodes', 'Rows'])
      .describe(
        'Nodes: protects all data of one node; the hub adds the noise and is trusted; for about 100 nodes or more. Rows: protects one sample or group, also from the hub; each node trains with DP-SGD.',
      ),
    epsilon: BOUNDS.epsilon.describe('Privacy loss after maxRounds rounds. A lower value needs more noise.'),
    delta: BOUNDS.delta.describe(
      'Probability that the bound fails. Choose it well below 1 / the number of nodes or rows.',
    ),
    maxRounds: BOUNDS.maxRounds.describe(
      'Rounds that the noise is calibrated for. spec.rounds cannot exceed it.',
    ),
    maxMetric: BOUNDS.norm
      .optional()
      .describe(
        'Upper bound on each value that enters the metric; values are clamped to 0…maxMetric. A campaign with a guarantee reports only one metric. If maxMetric is set, that metric is until.metric, or else loss. If unset, it is accuracy.',
      ),
    rows: Rows.optional(),
  })
  .meta(validations(...memberRequiresType('Rows'), ...typeRequiresMember('Rows')))
  .describe('Differential privacy for the models and metrics of this campaign.')

const SecureAggregation = z
  .object({
    minMembers: BOUNDS.minMembers.default(5).describe('Fewest nodes in a group. Groups have at most 32.'),
    maxChange: BOUNDS.norm
      .default(1)
      .describe(
        'Largest change of one parameter in a round that can be encoded. With aggregation.clipping, the clipping norm applies instead.',
      ),
  })
  .describe('Nodes mask their updates, so that the hub sees only the sums of groups.')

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
