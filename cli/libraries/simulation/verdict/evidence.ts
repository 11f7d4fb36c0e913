// Collects, while a node's samples are open, what explains the federated model on them.
import { describeTarget } from '#federation/metrics/evaluate.ts'
import type { NodeEvaluation } from '#federation/metrics/summarize.ts'
import type { Coefficients } from '#insights/verdict/explanation.ts'
import { MIN_HELD_OUT } from '#insights/verdict/verdict.ts'
import type { DataDescription } from '#training/data/data-description.ts'
import { getScoring } from '#training/manifest.ts'
import { findCoefficients } from './coefficients.ts'
import { type Draw, drawSamples } from './importance.ts'
import { listInputGroups } from './input-groups.ts'
import { evaluateSamples, type EvaluationContext, type ScoredSamples } from './scored-samples.ts'

export interface Evidence {
  readonly isTestSet: boolean
  readonly classes: readonly string[] | undefined
  /** The class weights in the model's metadata, if any. They are needed to turn its scores into real probabilities. */
  readonly classWeights?: readonly number[] | undefined
  /** Has the confusion matrix, and for two classes the histograms of the scores. */
  readonly ranking: NodeEvaluation | undefined
  /** Only for a table. */
  readonly draw: Draw | undefined
  readonly coefficients?: Coefficients | undefined
}

export async function collectEvidence(
  scored: ScoredSamples,
  parameters: Float32Array,
  { test, description }: { test: ScoredSamples | undefined; description: DataDescription | undefined },
  context: EvaluationContext,
): Promise<Evidence | undefined> {
  const { source, table } = scored
  if (source.count < MIN_HELD_OUT) return undefined
  const { manifest } = context.trainer
  const { kind, size, isMask } = describeTarget(getScoring(manifest), { isForecast: !!source.lastKnown })
  const settings = { metrics: size === 2 ? ['accuracy', 'auc'] : ['accuracy'], minimumSamples: 0 }
  const isRanked = kind === 'Classes' && !isMask && (size === 2 || scored === test)
  const groups = table && listInputGroups(description, manifest, table.featureSizes)
  const draw = groups && { ...(await drawSamples(scored, manifest)), parameters, groups }
  return {
    isTestSet: scored === test,
    classes: description?.classes,
    classWeights: description?.classWeights,
    ranking: isRanked ? await evaluateSamples(source, parameters, { ...context, settings }) : undefined,
    draw,
    coefficients: draw && (await findCoefficients(draw, description, context)),
  }
}
