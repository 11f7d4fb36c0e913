/* Chooses the batch size of the evaluation graph within a memory limit. */
import type { AnalyzedModel } from '../analyze.ts'
import { discover } from '../frontend/discover.ts'
import { estimateArenaBytes } from '../memory/estimate.ts'
import { EVALUATION_SHARE } from '../memory/plan.ts'
import { buildEvaluationGraph, type EvaluationGraph } from './graph.ts'

export interface CompiledEvaluation extends EvaluationGraph {
  batchSize: number
  arenaBytes: number
}

/** Halves the evaluation batch until it fits its memory budget. The batch size does not affect the results. */
export async function shrinkEvaluation(
  limit: number,
  baseline: CompiledEvaluation,
  analyzed: AnalyzedModel,
): Promise<CompiledEvaluation> {
  let found = baseline
  if (analyzed.settings.evaluationBatchSize !== undefined) return found
  while (found.arenaBytes > EVALUATION_SHARE * limit && found.batchSize > 1) {
    found = await buildEvaluation(analyzed, Math.ceil(found.batchSize / 2))
  }
  return found
}

export async function buildEvaluation(
  { whole, prepared, discovered, settings }: AnalyzedModel,
  defaultBatchSize: number,
): Promise<CompiledEvaluation> {
  const batchSize = settings.evaluationBatchSize ?? defaultBatchSize
  const found = batchSize === settings.batchSize ? discovered : await discover(whole, batchSize)
  const evaluation = buildEvaluationGraph(prepared, found, settings)
  return { ...evaluation, batchSize, arenaBytes: await estimateArenaBytes(evaluation.graph, batchSize) }
}
