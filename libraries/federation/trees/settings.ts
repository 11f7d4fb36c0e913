// The settings of boosted trees. Manifests, plans and assignments share them.
import * as z from 'zod'
import { withRule } from '#training/choice.ts'

/** Every round sends all finished trees to the nodes, so the number of rounds has a limit of its own. */
export const MAX_TREE_ROUNDS = 2000
const MAX_DEPTH = 8

export const TREE_FIELDS = {
  depth: z
    .int()
    .min(1)
    .max(MAX_DEPTH)
    .default(4)
    .describe('Maximum depth of a tree. Each level doubles the size of the histograms that nodes send.'),
  learningRate: z.number().gt(0).max(1).default(0.2).describe("Factor that scales each new tree's output."),
  bins: z.int().min(2).max(256).default(64).describe('Maximum number of bins per numeric column.'),
  minLeafRows: z
    .int()
    .min(2)
    .max(1e9)
    .default(20)
    .describe(
      'Minimum number of rows in a leaf or a bin, counted over all nodes of a round. If rows have weights, a very light row (below a quarter of the mean weight) counts only as a fraction of a row.',
    ),
  l2: withRule(z.number().gt(0).max(1e9), {
    cel: 'self >= 0.001',
    holds: (value: number) => value >= 0.001,
    message: 'must be at least 0.001',
  })
    .default(1)
    .describe("L2 penalty on the leaves, like XGBoost's lambda."),
}

export const TreeSettings = z.strictObject({
  ...TREE_FIELDS,
  /** The columns with `missing: Fixed`. A model file does not tell their values from the means of a survey. */
  substitutes: z.array(z.strictObject({ column: z.string(), value: z.number() })).optional(),
})
export type TreeSettings = z.infer<typeof TreeSettings>

export const TREE_LOSSES = ['SoftmaxCrossEntropy', 'BinaryCrossEntropy', 'MeanSquaredError'] as const
