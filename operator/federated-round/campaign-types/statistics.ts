// A Statistics task.
import { BUILTIN_ENGINE } from './builtin.ts'
import { EVALUATION_TEXTS } from './evaluation.ts'
import type { OperatorType } from './operator-type.ts'

export const STATISTICS: OperatorType = {
  ...BUILTIN_ENGINE,
  ...EVALUATION_TEXTS,
  phase: 'Collecting',
  describeCompletion: ({ received, wanted }) => `${received} of ${wanted} nodes sent statistics`,
  planWork: ({ campaign }) => ({
    training: undefined,
    task: {
      kind: { $case: 'statistics', value: { request: JSON.stringify(campaign.spec.task?.statistics) } },
    },
  }),
}
