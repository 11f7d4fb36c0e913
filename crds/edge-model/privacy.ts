// The guarantee of a version in an EdgeModel's status.
import * as z from 'zod'
import { ProtectedColumns } from '../common/protected-columns.ts'

const Guarantee = z.object({
  dataset: z.string().max(253).describe('Name of the data set.'),
  protects: z
    .string()
    .max(32)
    .describe(
      'Nodes, Rows or Groups. Rounds under Nodes count for the rows or groups that other campaigns protected.',
    ),
  groupBy: ProtectedColumns,
  epsilon: z.number().min(0).describe('Privacy loss of all these rounds together.'),
  delta: z.number().min(0).describe('The smallest delta of those campaigns.'),
  rounds: z
    .int()
    .min(1)
    .describe('Rounds that the version depends on. With BestRound, all that were compared.'),
})

const Ancestor = z.object({
  model: z.string().max(507).describe('NAMESPACE/NAME of the EdgeModel that has the ancestor.'),
  version: z.int().min(1).describe('Its version there.'),
  reason: z
    .string()
    .max(32)
    .describe(
      'Trained: by a campaign without a guarantee. Imported: a file that may derive from earlier trained versions. OtherUnit: for another unit than an ancestor on the same data set. Unknown: the hub has no record of its training.',
    ),
})

export const PrivacyStatus = z
  .object({
    guarantees: z
      .array(Guarantee)
      .max(32)
      .describe('For each data set and unit, composed over the version and its ancestors.'),
    unprotected: z
      .array(Ancestor)
      .max(8)
      .optional()
      .describe('The newest of the version and its ancestors whose training the guarantees do not cover.'),
    metricError: z
      .number()
      .min(0)
      .optional()
      .describe("Standard deviation of the noise in this version's metric."),
  })
  .describe('Differential privacy of this version. Absent if no campaign in its ancestry had a guarantee.')
export type PrivacyStatus = z.output<typeof PrivacyStatus>
