// An Evaluation task with the built-in engine. The compiler infers the loss, unless the campaign names one.
import { summarizeMetrics } from '../campaigns/results/summarize-round.ts'
import type { HubType } from './hub-type.ts'

export const EVALUATION: HubType = {
  getSettings: ({ training }, { unlearnt }) => ({
    configuration: training.training,
    evaluationOnly: true,
    unsurveyed: unlearnt,
  }),
  summarize: summarizeMetrics,
  isClassification: (_plan, evaluations) => evaluations.some(({ metrics }) => 'accuracy' in metrics),
}
