// The guarantee of a version in an EdgeModel's status.
import * as z from 'zod'
import { ProtectedColumns } from '../common/protected-columns.ts'

const Guarantee = z.object({
  dataset: z.string().max(253).describe('Name of the data set.'),
  protects: z
    .string()
    .max(32)
    .describe(
      'What the guarantee protects: Nodes, Rows or Groups. If some campaigns on the data set protected nodes and others protected rows or groups, the rounds of both count toward the Rows or Groups entry.',
    ),
  groupBy: ProtectedColumns,
  epsilon: z.number().min(0).describe('Total privacy loss of the rounds that the version depends on.'),
  delta: z.number().min(0).describe('The smallest delta among the campaigns that epsilon covers.'),
  rounds: z
    .int()
    .min(1)
    .describe('Rounds that the version depends on. With publish: BestRound, all compared rounds count.'),
})

const Ancestor = z.object({
  model: z.string().max(507).describe('NAMESPACE/NAME of the EdgeModel that has the ancestor.'),
  version: z.int().min(1).describe("The ancestor's version number in that EdgeModel."),
  reason: z
    .string()
    .max(32)
    .describe(
      "Why the version is not covered. Trained: a campaign without a guarantee trained it. Imported: its file may derive from earlier trained versions. OtherUnit: its guarantee protects a different unit than an ancestor's guarantee on the same data set. Unknown: the hub has no record of its training.",
    ),
})

export const PrivacyStatus = z
  .object({
    guarantees: z
      .array(Guarantee)
      .max(32)
      .describe('Total privacy loss of the version and its ancestors, per data set and protected unit.'),
    unprotected: z
      .array(Ancestor)
      .max(8)
      .optional()
      .describe(
        'Lists the versions whose training the guarantees do not cover, among this version and its ancestors. Only the newest are listed.',
      ),
    metricError: z
      .number()
      .min(0)
      .optional()
      .describe("Standard deviation of the noise in this version's metric."),
  })
  .describe('Differential privacy of this version. Absent if none of its training had a privacy guarantee.')
export type PrivacyStatus = z.output<typeof PrivacyStatus>
