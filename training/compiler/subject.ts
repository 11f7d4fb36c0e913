/*
 * Runs the prepared model with the configured batch sizes and adapts its head to the loss. Returns warnings if the
 * model will train, but probably not as intended.
 */
import { probeBatchSize } from './batch-size.ts'
import type { TrainingConfiguration } from '../configuration.ts'
import type { Discovered } from './discover.ts'
import { withLogits } from './head.ts'
import type { Prepared } from './prepare.ts'
import { mixedRowsWarning, mixesTwoRows } from './rows.ts'

export interface Subject {
  /** The model including the final activation, which `prepared` lacks. `discover` runs this one. */
  whole: Prepared
  prepared: Prepared
  discovered: Discovered
  settings: TrainingConfiguration
}

export async function analyze(
  whole: Prepared,
  settings: TrainingConfiguration,
): Promise<Subject & { warnings: string[] }> {
  const { batchSize, evaluationBatchSize = batchSize } = settings
  const probed = await probeBatchSize(whole, batchSize, 'batchSize')
  if (evaluationBatchSize !== batchSize)
    await probeBatchSize(whole, evaluationBatchSize, 'evaluationBatchSize')
  const isMixed = batchSize === 1 ? await mixesTwoRows(whole) : probed.mixesRows
  const { discovered } = probed
  const { prepared, warning } = withLogits(whole, settings.loss, discovered)
  const warnings = [...(isMixed ? [mixedRowsWarning(whole)] : []), ...(warning ? [warning] : [])]
  return { whole, prepared, discovered, settings, warnings }
}
