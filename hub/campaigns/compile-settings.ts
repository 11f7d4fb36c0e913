// What the compiler is asked for a campaign, and the warnings that are shown afterwards.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { CompiledTraining, CompileSettings } from '#federation/coordinator/compiler.ts'
import { getNodesGuarantee } from '#federation/coordinator/plan/protection.ts'
import { getTrainer, usesTrainer } from '#federation/coordinator/planned-trainer.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'
import type { Statistics } from '#federation/survey/aggregator.ts'
import { findMetric, MEAN_METRICS, readEvaluationSettings } from '#federation/metrics/settings.ts'
import { explainNoFormEvaluation } from './results/form-results.ts'
import { type BaseVersion, resolveConfiguration } from './survey-phase.ts'

const MAX_WARNINGS = 8
const MAX_WARNING_LENGTH = 1024

/** The hub cannot tell whether a container trainer changes its running state, so it warns instead of rejecting. */
const FROZEN_RUNNING_STATE =
  "under a Nodes guarantee, the model's running state (such as BatchNorm statistics) keeps its initial values: keep those layers in evaluation mode, or use GroupNorm"

export function getCompileSettings(
  campaign: Pick<Campaign, 'plan'>,
  { unlearnt: data, quantization }: Pick<BaseVersion, 'unlearnt' | 'quantization'>,
  surveyed: Statistics | undefined,
): CompileSettings {
  const { task, training, podLimitBytes } = campaign.plan
  const trainer = getTrainer(campaign.plan)
  if (trainer) {
    const { runningState } = trainer
    return {
      configuration: training.training,
      trainer: { runningState },
      unsurveyed: data,
      ...(task && { evaluationOnly: true }),
    }
  }
  if (task) return { configuration: training.training, evaluationOnly: true, unsurveyed: data }
  const survey = surveyed &&
    data !== undefined && { survey: { data, columns: surveyed.columns, labels: surveyed.labels?.columns } }
  const configuration = resolveConfiguration(campaign, surveyed)
  return {
    configuration,
    personalization: training.personalization,
    podLimitBytes,
    ...survey,
    ...(quantization && { evaluatesForm: explainNoFormEvaluation(campaign.plan) === undefined }),
    ...(getNodesGuarantee(campaign.plan) && { rejectsRunningStatistics: true }),
  }
}

export function limitWarnings(
  { plan }: Campaign,
  base: BaseVersion,
  compiled: CompiledTraining,
): Pick<StartRecord, 'warnings'> {
  const isFrozen =
    getNodesGuarantee(plan) && usesTrainer(plan) && compiled.tensors.some(({ trainable }) => !trainable)
  const warnings = [
    ...warnOfWithheldForm(plan, base),
    ...(isFrozen ? [FROZEN_RUNNING_STATE] : []),
    ...(compiled.warnings ?? []),
  ]
  if (warnings.length === 0) return {}
  const rest = warnings.length - MAX_WARNINGS + 1
  const shown =
    rest > 1 ? [...warnings.slice(0, -rest), `${rest} more warnings: see the hub's log`] : warnings
  return { warnings: shown.map((warning) => warning.slice(0, MAX_WARNING_LENGTH)) }
}

export function warnOfWithheldForm(
  plan: Campaign['plan'],
  { quantization }: Pick<BaseVersion, 'quantization'>,
): string[] {
  const cause = explainNoFormEvaluation(plan) ?? explainNoMetric(plan, quantization?.metric)
  if (cause === undefined || plan.task || !quantization || quantization.offerUnevaluated) return []
  return [
    `${cause}, so devices get this campaign's result only if the EdgeModel sets quantization.offerUnevaluated`,
  ]
}

function explainNoMetric(plan: Campaign['plan'], name = 'loss'): string | undefined {
  const { metrics, also = [] } = readEvaluationSettings(plan.training.local.evaluation) ?? {}
  const isChosen = metrics ? metrics.includes(name) : findMetric(name)?.byDefault !== 'Never'
  if (isChosen || [...MEAN_METRICS, ...also].includes(name)) return undefined
  return `the EdgeModel's quantization.metric is ${name}, which evaluation.metrics does not list`
}
