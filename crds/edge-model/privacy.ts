// The guarantee of a version in an EdgeModel's status.
import * as z from 'zod'
import { ProtectedColumns } from '../common/protected-columns.ts'

const Guarantee = z.object({
  dataset: z.string().max(253).describe('Name of the data set.'),
  protects: z
    .string()
    .max(32)
    .describe(
      'What the guarantee protects. Nodes: all data of one node. Rows: one row. Groups: all rows of one group, such as a patient. If one campaign on the data set protected nodes and another protected rows, a single Rows entry covers both campaigns. The same holds for Groups.',
    ),
  groupBy: ProtectedColumns,
  epsilon: z.number().min(0).describe("Total privacy loss of the version's training on this data set."),
  delta: z
    .number()
    .min(0)
    .describe('Chance that the bound `epsilon` fails. If campaigns set different deltas, the smallest one.'),
  rounds: z
    .int()
    .min(1)
    .describe('Rounds counted in `epsilon`. With `publish: BestRound`, rounds after the best one count too.'),
})

const Ancestor = z.object({
  model: z.string().max(507).describe('NAMESPACE/NAME of the EdgeModel that has the ancestor.'),
  version: z.int().min(1).describe("The ancestor's version number in that EdgeModel."),
  reason: z
    .string()
    .max(32)
    .describe(
      'Why the version is not covered. Trained: a campaign without a guarantee trained it. Imported: it was imported after the model had been trained, so its file may contain that training. OtherUnit: it and an ancestor protect different things in the same data set, such as single rows and patients. Unknown: the hub has no record of its training.',
    ),
})

export const PrivacyStatus = z
  .object({
    guarantees: z
      .array(Guarantee)
      .max(32)
      .describe('Total privacy loss of the version and its ancestors, for each `dataset` and `protects`.'),
    unprotected: z
      .array(Ancestor)
      .max(8)
      .optional()
      .describe(
        'Versions whose training `guarantees` does not cover. The list can name this version and its ancestors, which are the versions that it was trained from. The list has at most the newest 8 versions.',
      ),
    metricError: z
      .number()
      .min(0)
      .optional()
      .describe("Standard deviation of the noise in this version's metric."),
  })
  .describe('Differential privacy of this version. Absent if none of its training had a privacy guarantee.')
export type PrivacyStatus = z.output<typeof PrivacyStatus>
