/* Probes the model at the configured batch sizes, adapts its head to the loss, and collects warnings. */
import { probeBatchSize } from './batch-size.ts'
import type { TrainingConfiguration } from '../configuration.ts'
import { checkDeclaredOutput } from './frontend/declared-head.ts'
import type { Discovered } from './frontend/discover.ts'
import { onlyFlattensInput } from './frontend/flattened-input.ts'
import { exposeLogits } from './frontend/head.ts'
import { checkProbabilities } from './frontend/output-probe.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { stabilizeLoss } from './frontend/stable-loss.ts'
import { ModelError } from '../errors.ts'
import { describeNode, quote } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { findMaskedAxes } from './labels/batch-loss.ts'
import { measurePrediction } from './labels/loss-probe.ts'
import { mixedRowsWarning, mixesTwoRows } from './row-probe.ts'

export interface AnalyzedModel {
  /** Unlike `prepared`, this model still has its final activation. Pass this model to `discover`. */
  whole: PreparedModel
  prepared: PreparedModel
  discovered: Discovered
  settings: TrainingConfiguration
  /** Whether a row's output or own loss depends on the other rows, apart from running statistics. */
  mixesRows: boolean
  /** Estimated memory of the backbone, if the model is only the head. */
  backboneBytes?: number | undefined
}

export async function analyzeModel(
  given: PreparedModel,
  settings: TrainingConfiguration,
): Promise<AnalyzedModel & { warnings: string[] }> {
  const { batchSize, evaluationBatchSize = batchSize } = settings
  const probed = await probeBatchSize(given, batchSize, 'batchSize')
  if (evaluationBatchSize !== batchSize)
    await probeBatchSize(given, evaluationBatchSize, 'evaluationBatchSize')
  const mixesRows = batchSize === 1 ? await mixesTwoRows(given) : probed.mixesRows
  const { discovered } = probed
  const whole = { ...given, flattensInput: onlyFlattensInput(given, discovered) }
  if (batchSize === 1) assertNoSingleValueStatistics(whole, discovered)
  await checkDeclaredOutput(whole, settings.loss, discovered)
  const analyzed = { whole, discovered, settings, mixesRows }
  if (settings.loss.type === 'Model') {
    const stable = { ...whole, nodes: stabilizeLoss(whole.nodes, discovered) }
    const maskedAxes = mixesRows ? await findMaskedAxes(whole, stable) : undefined
    return { ...analyzed, ...(await measurePrediction({ ...stable, maskedAxes }, discovered, mixesRows)) }
  }
  const head = exposeLogits(whole, settings.loss, discovered)
  const { prepared, warning } = await checkProbabilities(head, whole, settings.loss, discovered)
  const warnings = [...(mixesRows ? [mixedRowsWarning(whole)] : []), ...(warning ? [warning] : [])]
  return { ...analyzed, prepared, warnings }
}

/**
 * One value per channel has variance 0, so the layer would output its bias alone. PyTorch rejects this too. Only the
 * configured size needs the check, because running statistics always cover the whole batch.
 */
function assertNoSingleValueStatistics({ nodes, parameters }: PreparedModel, { shapes }: Discovered): void {
  const states = new Set(parameters.filter(({ trainable }) => !trainable).map(({ name }) => name))
  for (const node of nodes.filter(({ op }) => op === 'BatchNormalization')) {
    const [x = '', , , mean = '', variance = ''] = node.inputs
    if (!states.has(mean) || elementCount(shapes.get(x)?.slice(2) ?? []) > 1) continue
    const names = [mean, variance].map(
      (name) => parameters.find((each) => each.name === name)?.initializer ?? name,
    )
    throw new ModelError(
      `batchSize is 1, but ${describeNode(node)} needs more than one value per channel: raise batchSize, use ` +
        `LayerNorm, or keep its statistics fixed by adding [${names.map(quote).join(', ')}] to frozenParameters`,
    )
  }
}
