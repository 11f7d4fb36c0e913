// The warnings that are shown after a campaign's model was compiled.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { CompiledTraining } from '#federation/coordinator/compiler.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'
import { findMetric, MEAN_METRICS, readEvaluationSettings } from '#federation/metrics/settings.ts'
import { getHubType } from '../campaign-types/index.ts'
import { explainNoFormEvaluation } from './results/form-results.ts'
import type { BaseVersion } from './survey-phase.ts'

const MAX_WARNINGS = 8
const MAX_WARNING_LENGTH = 1024

export function limitWarnings(
  { plan }: Campaign,
  base: BaseVersion,
  compiled: CompiledTraining,
): Pick<StartRecord, 'warnings'> {
  const warnings = [
    ...warnOfWithheldForm(plan, base),
    ...(getHubType(plan).listWarnings?.(plan, compiled) ?? []),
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
  if (cause === undefined || !getPlanType(plan).publishes || !quantization || quantization.offerUnevaluated)
    return []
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
