// An Evaluation task with the built-in engine, and what it shares with that of a container trainer.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { BUILTIN_ENGINE, planGraphs } from './builtin.ts'
import type { TaskTexts, WorkPlan, OperatorType } from './operator-type.ts'

export const EVALUATION_TEXTS: TaskTexts = {
  phase: 'Evaluating',
  verb: 'take part',
  uncountedEffect: 'the metrics omit their data',
  describeCompletion: ({ received, wanted, noMetrics }) =>
    `${received} of ${wanted} nodes ${noMetrics === undefined ? 'evaluated the model' : 'answered, but none sent a metric'}`,
}

export function planEvaluation({ task }: FederatedRoundSpec): WorkPlan['task'] {
  return { kind: { $case: 'evaluation', value: { version: task?.evaluation?.version ?? 0 } } }
}

export const EVALUATION: OperatorType = {
  ...BUILTIN_ENGINE,
  ...EVALUATION_TEXTS,
  planWork(subject, revision) {
    const { training, ...limit } = planGraphs(subject, revision)
    return { training, task: planEvaluation(subject.campaign.spec), ...limit }
  },
}
