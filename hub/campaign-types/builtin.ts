// Training with the built-in engine: the hub compiles graphs, and merges the changes of their parameters.
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { getNodesGuarantee } from '#federation/coordinator/plan/protection.ts'
import { getLossActivation } from '#training/configuration.ts'
import { explainNoFormEvaluation } from '../campaigns/results/form-results.ts'
import { summarizeMetrics } from '../campaigns/results/summarize-round.ts'
import { resolveConfiguration } from '../campaigns/survey-phase.ts'
import type { HubType, GetSettings } from './hub-type.ts'
import { mergeParameters } from './merge-parameters.ts'

const getSettings: GetSettings = (plan, { unlearnt: data, quantization }, surveyed) => {
  const survey = surveyed &&
    data !== undefined && { survey: { data, columns: surveyed.columns, labels: surveyed.labels?.columns } }
  return {
    configuration: resolveConfiguration({ plan }, surveyed),
    personalization: plan.training.personalization,
    podLimitBytes: plan.podLimitBytes,
    ...survey,
    ...(quantization && { evaluatesForm: explainNoFormEvaluation(plan) === undefined }),
    ...(getNodesGuarantee(plan) && { rejectsRunningStatistics: true }),
  }
}

export const BUILTIN_TRAINING: HubType = {
  getSettings,
  merge: mergeParameters,
  summarize: summarizeMetrics,
  isClassification: ({ training }) => getLossActivation(parseTraining(training).loss) !== undefined,
}
