/* Probes the model at the configured batch sizes, adapts its head to the loss, and collects warnings. */
import { probeBatchSize } from './batch-size.ts'
import type { TrainingConfiguration } from '../configuration.ts'
import type { Discovered } from './frontend/discover.ts'
import { exposeLogits } from './frontend/head.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { mixedRowsWarning, mixesTwoRows } from './row-probe.ts'

export interface AnalyzedModel {
  /** Unlike `prepared`, this model still has its final activation. Pass this model to `discover`. */
  whole: PreparedModel
  prepared: PreparedModel
  discovered: Discovered
  settings: TrainingConfiguration
}

export async function analyzeModel(
  whole: PreparedModel,
  settings: TrainingConfiguration,
): Promise<AnalyzedModel & { warnings: string[] }> {
  const { batchSize, evaluationBatchSize = batchSize } = settings
  const probed = await probeBatchSize(whole, batchSize, 'batchSize')
  if (evaluationBatchSize !== batchSize)
    await probeBatchSize(whole, evaluationBatchSize, 'evaluationBatchSize')
  const isMixed = batchSize === 1 ? await mixesTwoRows(whole) : probed.mixesRows
  const { discovered } = probed
  const { prepared, warning } = exposeLogits(whole, settings.loss, discovered)
  const warnings = [...(isMixed ? [mixedRowsWarning(whole)] : []), ...(warning ? [warning] : [])]
  return { whole, prepared, discovered, settings, warnings }
}
